// What happens to the processes of one host and to their SQLite file.
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { type Member, startMember, temporaryFolder, until } from '../../support/index.ts'
import { slowIt, variants } from '../../support/variants.ts'
import { unique } from './support.ts'

const LEASE_MS = 8_000

/** An application with a temporary folder of its own, which also holds its named file. */
function createApplication(kind: string, variables = {}) {
  const folder = temporaryFolder()
  const env = {
    TMPDIR: folder,
    HEARSAY_LABEL: unique(),
    HEARSAY_COORDINATOR: kind === 'named' ? `sqlite:${folder}/.leases` : undefined,
    ...variables,
  }
  const start = async (count: number, more = {}) => {
    const options = { env: { ...env, ...more } }
    const all = await Promise.all(Array.from({ length: count }, () => startMember(options)))
    const meet = (cluster, members) => cluster.ready({ members, timeoutMs: 60_000 })
    await Promise.all(all.map((each) => each.run(meet, count)))
    return all
  }
  const databases = () =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.leases'))
      .map((name) => join(folder, name))
  return { start, databases }
}

const claim = (cluster, key) => cluster.claim(key, { ttlMs: 600_000, timeoutMs: 60_000 })
const codesOf = (cluster) => cluster.health().reasons.map(({ code }) => code)

async function winnersOf(members: Member[], key: string) {
  return (await Promise.all(members.map((each) => each.run(claim, key)))).filter(Boolean).length
}

/** Takes the lock, and keeps it until it is aborted. `globalThis.abortedAt` then gives the time. */
function hold(cluster) {
  return new Promise((resolve, reject) => {
    const work = ({ signal, token }) => {
      globalThis.abortedAt = new Promise((end) => (signal.onabort = () => end(Date.now())))
      resolve({ token, since: Date.now() })
      return globalThis.abortedAt
    }
    cluster.lock('ledger', work, { timeoutMs: 60_000 }).catch(reject)
  })
}

describe.for(variants('default', 'named'))('with the %s file,', (kind) => {
  it('claims stay taken when all processes are killed, and their lock passes on after its lease', async () => {
    const { start } = createApplication(kind)
    const old = await start(3)
    expect(await winnersOf(old, 'report')).toBe(1)
    const before = await old[0].run(hold)
    await Promise.all(old.map((each) => each.kill()))

    const fresh = await start(2)
    expect([await winnersOf(fresh, 'report'), await winnersOf(fresh, 'mail')]).toEqual([0, 1])
    const after = await fresh[0].run(hold)
    expect(after.token).toBeGreaterThan(before.token)
    // The lease began shortly before the holder learned of it.
    expect(after.since - before.since).toBeGreaterThan(LEASE_MS / 2)
  })

  it('a singleton runs again after Ctrl-C without waiting for its lease', async () => {
    const { start } = createApplication(kind, { HEARSAY_LEASE_MS: '3600000' })
    for (const _ of [1, 2]) {
      const [member] = await start(1)
      await member.run((cluster) => {
        cluster.singleton('outbox', ({ signal }) => {
          globalThis.isRunning = true
          return new Promise((end) => (signal.onabort = end))
        })
      })
      await expect.poll(() => member.run(() => globalThis.isRunning)).toBe(true)
      await member.stop('SIGINT')
    }
  })

  it('a deletion loses the claims, but no lock gets a second holder', async () => {
    const { start, databases } = createApplication(kind)
    const both = await start(2)
    const [holder, next] = both
    expect(await winnersOf(both, 'report')).toBe(1)
    const before = await holder.run(hold)
    const deletedAt = Date.now()
    rmSync(databases()[0])

    const after = await next.run(hold)
    expect(after.since).toBeGreaterThanOrEqual(await holder.run(() => globalThis.abortedAt))
    expect(after.since - deletedAt).toBeGreaterThanOrEqual(LEASE_MS)
    expect(after.token).toBeGreaterThan(before.token)
    for (const each of both) await expect.poll(() => each.run(codesOf)).toEqual([])
    expect(await winnersOf(both, 'report')).toBe(1)
    expect(holder.stderr + next.stderr).toContain('jobs that were claimed can run again')
  })

  slowIt(
    'a holder keeps its lock through steps of 2.5 s while other processes flood the file',
    async () => {
      const [holder, ...others] = await createApplication(kind).start(3)
      await holder.run(hold)
      for (const each of others) {
        await each.run((cluster) => {
          globalThis.won = 0
          const flood = async () => {
            for (;;)
              if (await cluster.claim(crypto.randomUUID(), { ttlMs: 1_000 })) globalThis.won++
          }
          for (let loops = 0; loops < 8; loops++) void flood()
        })
      }
      const workInSteps = async () => {
        for (let step = 0; step < 8; step++) {
          // A step includes its turn of the event loop, which a loaded machine stretches.
          const endsAt = performance.now() + 2_500
          await new Promise(setImmediate)
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, endsAt - performance.now())
        }
        await new Promise(setImmediate)
        return await Promise.race([globalThis.abortedAt, Promise.resolve('held')])
      }
      // On a slow machine, the holder goes on until the flood is large enough.
      await until('each of the others has won over 100 claims', async () => {
        expect(await holder.run(workInSteps)).toBe('held')
        const won = await Promise.all(others.map((each) => each.run(() => globalThis.won)))
        return Math.min(...won) > 100
      })
    },
  )
})

it('a program loads no SQLite and creates no database until its first claim', async () => {
  const { start, databases } = createApplication('default')
  const [one, other] = await start(2)
  const hasSqlite = () => process.moduleLoadList.some((name) => name.includes('sqlite'))
  await one.run(async (cluster) => {
    await cluster.map('flags').set('on', true)
    await cluster.topic('news').publish('hello')
    await cluster.limiter('api', { limit: 5, windowMs: 60_000 }).take('ada')
    await cluster.overview()
  })
  for (const each of [one, other]) await expect.poll(() => each.run(codesOf)).toEqual([])
  expect([await one.run(hasSqlite), await other.run(hasSqlite), databases()]).toEqual([
    false,
    false,
    [],
  ])

  expect(await one.run(claim, 'report')).toBe(true)
  expect([await one.run(hasSqlite), databases().length]).toEqual([true, 1])
})

it('a damaged default file is replaced', async () => {
  const { start, databases } = createApplication('default')
  const [old] = await start(1)
  expect(await old.run(claim, 'report')).toBe(true)
  await old.stop()
  writeFileSync(databases()[0], 'x'.repeat(8_192))
  expect(await winnersOf(await start(2), 'report')).toBe(1)
})

it('a process with a private temporary folder fails its claims with advice, and does not wait', async () => {
  const { start } = createApplication('default', { HEARSAY_JOIN: '127.0.0.1' })
  const [first] = await start(1)
  expect(await first.run(claim, 'report')).toBe(true)
  const [second] = await start(1, { TMPDIR: temporaryFolder() })
  const advice = { code: 'ERR_CONFIG', message: expect.stringContaining('sqlite:PATH') }
  await expect(second.run(claim, 'report')).rejects.toMatchObject(advice)
  await expect(second.run(hold)).rejects.toMatchObject(advice)
  expect(await first.run(claim, 'mail')).toBe(true)
})
