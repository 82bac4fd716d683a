import { execFile } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { until } from '../../test/support/until.ts'
import { Agent } from './agent.ts'
import { KEY, type Line, startAt } from './line.ts'

/** After this long, the gossip about the joins has ended and unused links are idle. */
const SETTLE_MS = 45_000

/** Starts a cluster in which one agent is across the line. */
export async function idleAgents(
  { near, far }: Line,
  count: number,
  profile: string,
): Promise<void> {
  const seed = new Agent(near, ['--profile', profile])
  await seed.has(0, 'peers')
  const flags = ['--profile', profile, '--join', seed.gossip]
  const others = Array.from(
    { length: count - 1 },
    (_, index) => new Agent(index === 0 ? far : near, flags),
  )
  for (const agent of others) await agent.has(count - 1, 'peers')
}

/** Starts the same cluster with Serf's agents. */
export async function idleSerf({ near, far }: Line, count: number, profile: string): Promise<void> {
  for (let index = 0; index < count; index++) {
    const site = index === 0 ? far : near
    startAt(site, [
      ...['serf', 'agent', `-node=node-${index}`, `-profile=${profile}`, `-encrypt=${KEY}`],
      ...[`-bind=${site.host}:${6_000 + index}`, `-rpc-addr=${site.controlHost}:${5_000 + index}`],
      ...[`-retry-join=${far.host}:6000`, '-retry-interval=1s'],
    ])
  }
  const words = ['members', '-status=alive', `-rpc-addr=${far.controlHost}:5000`]
  await until(`${count} agents of Serf`, () =>
    promisify(execFile)('serf', words).then(
      ({ stdout }) => stdout.trim().split('\n').length === count,
      () => false,
    ),
  )
}

export async function megabytesPerDay(lines: readonly Line[], seconds: number): Promise<number[]> {
  const carried = (): Promise<number[]> => Promise.all(lines.map((line) => line.carried()))
  await sleep(SETTLE_MS)
  await carried()
  await sleep(seconds * 1_000)
  return (await carried()).map((bytes) => ((bytes / seconds) * 86_400) / 1e6)
}
