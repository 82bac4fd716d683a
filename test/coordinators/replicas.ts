import { execFileSync, fork } from 'node:child_process'
import { expect, onTestFinished } from 'vitest'
import type { Operations, ReplicaOptions } from './replica.ts'
import { kill } from './support.ts'

export const execArgv = ['--import', new URL('../../scripts/typescript.mjs', import.meta.url).href]
export const KEY = Buffer.alloc(32, 7).toString('base64')
export type Replica = Awaited<ReturnType<typeof startReplica>>

/** The suite's network namespace has these addresses on its loopback device. */
export const hostOf = (number: number) => `10.99.0.${number}`

/** Each number stands for a host, so tests that run side by side need different ones. */
export async function startReplica(
  number: number,
  variables: object,
  options: ReplicaOptions = {},
) {
  const name = `replica-${number}`
  const gid = 60_000 + number
  const own = { HEARSAY_NAME: name, HEARSAY_BIND: `${hostOf(number)}:7946`, HEARSAY_KEY: KEY }
  const program = new URL('replica.ts', import.meta.url)
  const env = { HEARSAY_LABEL: 'shop', ...own, ...variables }
  const child = fork(program, [JSON.stringify(options)], { execArgv, env, gid })
  onTestFinished(() => kill(child))
  const answers: { resolve(result: unknown): void; reject(error: Error): void }[] = []
  const nextAnswer = () => new Promise((resolve, reject) => answers.push({ resolve, reject }))
  const singletonChanges: { change: number; at: number }[] = []
  child.on('message', (message: { id: number; result: unknown } | (typeof singletonChanges)[0]) => {
    if ('id' in message) answers[message.id].resolve(message.result)
    else singletonChanges.push(message)
  })
  child.on('exit', (code) => {
    for (const { reject } of answers) reject(new Error(`${name} ended (${code}).`))
  })
  await nextAnswer()
  const call = <Name extends keyof Operations>(
    what: Name,
    ...args: Parameters<Operations[Name]>
  ) => {
    child.send([answers.length, what, args])
    return nextAnswer() as Promise<Awaited<ReturnType<Operations[Name]>>>
  }
  /** Drops those packets of this process that an nftables expression matches, until it is healed. */
  const cut = (match = '') => {
    const table = `table inet cut${number}`
    const chain = `type filter hook output priority 0; meta skgid ${gid} ${match} drop;`
    execFileSync('nft', ['-f', '-'], { input: `${table} { chain out { ${chain} }\n}\n` })
    return () => execFileSync('nft', [`delete ${table}`])
  }
  return { name, child, call, cut, singletonChanges }
}

/** Waits until all know each other, and `health()` gives only the expected reasons at each. */
export async function untilTogether(
  replicas: Replica[],
  codesAt: (replica: Replica) => string[] = () => [],
) {
  const names = replicas.map(({ name }) => name).sort()
  for (const replica of replicas) {
    const codes = async () => (await replica.call('health')).reasons.map(({ code }) => code)
    await expect.poll(() => replica.call('members')).toEqual(names)
    await expect.poll(codes).toEqual(codesAt(replica))
  }
}

export async function runningAt(replicas: Replica[]) {
  return (await Promise.all(replicas.map(({ call }) => call('running')))).flat()
}

export async function winnersOf(replicas: Replica[], name: string, timeoutMs = 60_000) {
  const results = await Promise.all(replicas.map(({ call }) => call('claim', name, timeoutMs)))
  return results.filter(Boolean).length
}

/** The most singletons that ran at one moment, by the machine's monotonic clock. */
export function mostAtOnce(replicas: Replica[]) {
  const changes = replicas.flatMap((each) => each.singletonChanges).sort((a, b) => a.at - b.at)
  let running = 0
  let most = 0
  for (const { change } of changes) {
    running += change
    most = Math.max(most, running)
  }
  return most
}

/** What holds while a coordinator is away, and afterwards. `interrupt` returns how to restore it. */
export async function checkOutage(
  replicas: Replica[],
  engine: string,
  interrupt: () => Promise<() => unknown>,
) {
  const [one, two] = replicas
  await untilTogether(replicas)
  for (const { call } of replicas) await call('singleton', 'clock')
  await expect.poll(() => runningAt(replicas)).toEqual(['clock'])
  expect(await winnersOf(replicas, 'before')).toBe(1)

  const restore = await interrupt()
  try {
    const attempts = await Promise.all([
      winnersOf(replicas, 'during', 2_000),
      one.call('lock', 2_000),
    ])
    expect(attempts).toEqual([0, expect.stringContaining('was not acquired')])
    await expect.poll(() => runningAt(replicas)).toEqual([])
    for (const { call } of replicas) {
      const health = async () => JSON.stringify(await call('health'))
      await expect.poll(health).toMatch(new RegExp(`coordinator-unavailable.*${engine}`))
      expect(await call('health')).toMatchObject({ ready: true })
    }
    await one.call('share', 'hello')
    const shared = { heard: ['hello'], value: 'hello', online: 1, taken: { allowed: true } }
    await expect
      .poll(() => two.call('shared', one.name))
      .toMatchObject({ ...shared, answer: one.name })
  } finally {
    await restore()
  }

  await expect.poll(() => runningAt(replicas)).toEqual(['clock'])
  expect([await winnersOf(replicas, 'before'), await winnersOf(replicas, 'after')]).toEqual([0, 1])
  expect(await two.call('lock', 60_000)).toBe('ran')
  await untilTogether(replicas)
  expect(mostAtOnce(replicas)).toBe(1)
}
