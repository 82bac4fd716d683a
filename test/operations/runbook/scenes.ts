import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { VerdictJson } from '../../../packages/agent/src/contract/diagnosis-schemas.ts'
import type { World } from '../chaos/world/world.ts'

/**
 * What is typed at the machine of the operator, or at the console of another one; `type` may take a
 * command from what the doctor said. A note says what somebody does meanwhile.
 */
export type Line =
  | string
  | ((verdict: VerdictJson) => string)
  | { readonly at: string; readonly type: string }
  | { readonly note: string; readonly act: () => unknown }

/** Something that goes wrong, and what one types from the first look until all is well again. */
export interface Scene {
  readonly code: VerdictJson['code']
  /** Breaks it; goes on until it is aborted, where it has to. */
  readonly strike: (signal: AbortSignal) => unknown
  readonly lines: readonly Line[]
  /** The doctor goes on to tell of it for a while: it comes last. */
  readonly lasts?: true
  /** How many members must report the problem before the operator looks. */
  readonly witnesses?: number
}

export const operator = 'web-1'
/** Nobody is lost twice, which would be a verdict of its own for ten minutes. */
const there = ['queue-1', 'queue-2']
const here = [operator, 'web-2', 'db-1', 'db-2', 'cache-1']
export const names = [...here, ...there]
const otherKey = createHash('sha256').update('a key of another cluster').digest('base64')
const withToken = '-H "Authorization: Bearer $HEARSAY_TOKEN"'

/** The command of that step, as the doctor gives it. */
const step =
  (number: number) =>
  ({ steps }: VerdictJson): string => {
    const command = steps[number - 1]?.command
    if (command === undefined) throw new Error(`The doctor has no command in step ${number}.`)
    return command
  }

const cable = (name: string, state: 'up' | 'down'): void => {
  execFileSync('ip', ['link', 'set', name, state])
}

/**
 * In the order in which they are played, by their names in the page. Where the network is cut, all
 * suspect each other, and too many suspicions are a verdict of their own: those come late.
 */
export function scenesIn(
  world: World,
  run: (at: string, command: string) => Promise<unknown>,
): Readonly<Record<string, Scene>> {
  const crashed = world.member('web-2')
  const member = world.member('db-1')
  const metric = (name: string) =>
    `curl -s ${withToken} http://${member.host}:4001/metrics | grep ^${name}`
  let mend = (): void => {}
  return {
    crashed: {
      code: 'failed',
      strike: () => crashed.kill(),
      lines: [
        'hearsay doctor',
        'hearsay events --replay --only fail --count 1',
        { note: 'web-2 is started again.', act: () => crashed.start() },
        'hearsay doctor',
      ],
    },
    hangs: {
      code: 'hangs',
      strike: () => member.signal('SIGSTOP'),
      lines: ['hearsay doctor', step(1), step(2), 'hearsay doctor'],
    },
    'wrong-key': {
      code: 'wrong-key',
      strike: async () => {
        await run('db-2', `hearsay keys add ${otherKey} && hearsay keys use ${otherKey} --force`)
        await run('db-2', `hearsay keys remove ${world.key} --force`)
      },
      lines: [
        'hearsay doctor',
        'hearsay keys list',
        { at: 'db-2', type: 'hearsay keys list' },
        { at: 'db-2', type: 'hearsay keys add - < gossip.key' },
        { at: 'db-2', type: 'hearsay keys use - < gossip.key' },
        'hearsay doctor',
      ],
    },
    disk: {
      code: 'store',
      strike: async () => {
        member.disk.fill()
        // Small writes reuse the space of the write-ahead log. A value from another member that is
        // larger than that log stays unsaved, so the store goes on refusing writes.
        await world.member('db-2').api.call('PUT', '/v1/kv/large', 10_000, Buffer.alloc(8 << 20))
      },
      lines: [
        'hearsay doctor',
        step(1),
        { at: member.name, type: 'hearsay kv put greeting hello' },
        { note: 'Somebody makes room.', act: () => member.disk.free() },
        'hearsay doctor',
        { at: member.name, type: 'hearsay kv put greeting hello' },
      ],
    },
    clock: {
      code: 'clock',
      strike: () => member.setClock(3_600_000),
      lines: [
        'hearsay doctor',
        step(1),
        { note: 'The clock is set right.', act: () => member.setClock(0) },
        'hearsay doctor',
      ],
    },
    'cut-off': {
      code: 'cut-off',
      strike: () => cable('cache-1', 'down'),
      lines: [
        'hearsay doctor',
        { at: 'cache-1', type: 'hearsay doctor' },
        { note: 'Somebody plugs the cable in again.', act: () => cable('cache-1', 'up') },
        'hearsay doctor',
      ],
    },
    halves: {
      code: 'split',
      strike: () => {
        mend = world.network.cut(world.machines(here), world.machines(there))
      },
      lines: [
        'hearsay doctor',
        { note: 'The network between the two is repaired.', act: () => mend() },
        step(3),
        'hearsay doctor',
      ],
    },
    flaps: {
      code: 'flaps',
      lasts: true,
      // Earlier scenes leave some members with more suspicions than others. If only one member has
      // counted enough of them, the doctor names that member, which the transcript does not show.
      witnesses: 2,
      strike: async (signal) => {
        while (!signal.aborted) {
          member.signal('SIGSTOP')
          await sleep(3_000)
          member.signal('SIGCONT')
          await sleep(1_500)
        }
      },
      lines: [
        'hearsay doctor',
        'hearsay events --replay --only suspect,alive --count 4',
        metric('hearsay_pauses_total'),
      ],
    },
  }
}
