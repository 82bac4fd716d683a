import { Flow } from '../../../packages/virtual/src/flow.ts'
import { Line } from '../../../packages/virtual/src/line.ts'
import type { Member, MemberProcess } from './member.ts'
import type { Scheduler } from './scheduler.ts'

/** Links send a longer message in parts, which shorter messages overtake. */
const LARGE_BYTES = 128 * 1_024

type Done = (hasCrossed: boolean) => void

interface Lane {
  readonly flow: Flow
  readonly waiting: Done[]
}

/** Gives each member a slow uplink, and reports progress to the processes as their links would. */
export class SlowLines {
  private readonly scheduler: Scheduler
  private readonly uplinks: ReadonlyMap<Member, Line>
  private readonly lanes = new Map<string, Lane>()

  constructor(scheduler: Scheduler, members: readonly Member[], kbitPerPeer: number) {
    const kbitPerSecond = kbitPerPeer * (members.length - 1)
    this.scheduler = scheduler
    this.uplinks = new Map(members.map((member) => [member, new Line({ kbitPerSecond })]))
  }

  /** Loses all messages that are on their way. */
  reset(): void {
    for (const lane of this.lanes.values()) lose(lane)
    this.lanes.clear()
  }

  carry(
    from: MemberProcess,
    to: MemberProcess,
    bytes: Uint8Array,
    isCut: () => boolean,
    done: Done,
  ): void {
    const id = `${from.id} ${to.id} ${bytes.length > LARGE_BYTES}`
    const lane = this.lanes.get(id) ?? this.open(from, to, isCut)
    this.lanes.set(id, lane)
    lane.waiting.push(done)
    lane.flow.write(bytes)
  }

  private open(from: MemberProcess, to: MemberProcess, isCut: () => boolean): Lane {
    const { scheduler } = this
    const time = {
      get now() {
        return scheduler.now
      },
      after: (delayMs: number, run: () => void) => void scheduler.after(delayMs, undefined, run),
    }
    const crossed = (_piece: Uint8Array, isLast: boolean): void => {
      if (!from.isAlive || !to.isAlive || isCut()) lose(lane)
      else if (isLast) lane.waiting.shift()?.(true)
      else {
        from.movedAt.set(to.member.name, scheduler.now)
        to.movedAt.set(from.member.name, scheduler.now)
      }
    }
    const line = (): Line | undefined => this.uplinks.get(from.member)
    const lane: Lane = {
      flow: new Flow(time, { line, isBlocked: () => false, crossed }),
      waiting: [],
    }
    return lane
  }
}

function lose({ flow, waiting }: Lane): void {
  flow.truncate(0)
  for (const done of waiting.splice(0)) done(false)
}
