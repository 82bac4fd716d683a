import { expect } from 'vitest'
import { createNetwork, type Host, startProgram } from '../../support/index.ts'
import type * as Exports from './replica.ts'

export type Replica = Awaited<ReturnType<typeof startReplica>>

export const network = await createNetwork()
const hosts: Host[] = []

/** Each number stands for a host, so tests that run side by side need different ones. */
export const hostOf = (number: number) => (hosts[number] ??= network.hosts(1)[0])
export const addressOf = (number: number) => hostOf(number).address

/** The URL at which hosts reach one of our servers. */
export const urlOf = ({ url }: { url: string }) => url.replace('127.0.0.1', network.gateway)

export async function startReplica(
  number: number,
  variables: object,
  options: Exports.ReplicaOptions = {},
) {
  const name = `replica-${number}`
  const host = hostOf(number)
  const program = await startProgram<typeof Exports>(new URL('replica.ts', import.meta.url), {
    ...{ name, host, args: [JSON.stringify(options)] },
    env: { HEARSAY_NAME: name, HEARSAY_JOIN: undefined, ...variables },
  })
  /** Drops the outgoing packets that an nftables expression matches, until it is healed. */
  const cut = (match = '') => {
    const chain = `type filter hook output priority 0; ${match} drop;`
    host.shell(`nft 'table inet cut { chain out { ${chain} }; }'`)
    return () => host.shell('nft delete table inet cut')
  }
  return Object.assign(program, { call: program.call.bind(program), cut })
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
  const changes = replicas.flatMap((each) => each.events).sort((a, b) => a.at - b.at)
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
