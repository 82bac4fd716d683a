import type {
  Member as Listed,
  MemberlistEvent,
} from '../../../../packages/memberlist/src/index.ts'
import type { Member, MemberProcess } from '../member.ts'

/** How long gossip keeps a failed member. */
export const FORGET_MS = 30_000

/** `crash` is a failure that the crash watch has seen. */
export type Departure = 'leave' | 'crash' | 'fail'

/** The member list of one process, as far as the store's real `MemberFollower` reads it. */
export class MemberView {
  private readonly process: MemberProcess
  private readonly listed = new Map<Member, Listed>()
  private readonly failures = new Map<Member, object>()
  private readonly crashListeners = new Set<(name: string) => void>()
  private readonly follower: { onEvent(event: MemberlistEvent): void } | undefined

  constructor(process: MemberProcess) {
    this.process = process
    const { driver, member, version } = process
    if (version === 'release' || driver === undefined || member.kind === 'map') return
    const { listed, crashListeners } = this
    const list = {
      local: { ...listedAs(member), local: true },
      get members() {
        return [...listed.values()]
      },
      internal: { crashListeners, hasStopped: false },
    }
    this.follower = new member.world.builds.today.MemberFollower(list, driver.touch, '')
  }

  came(other: Member): void {
    const member = listedAs(other)
    this.listed.set(other, member)
    this.failures.delete(other)
    this.follower?.onEvent({ type: 'join', member })
  }

  went(other: Member, how: Departure): void {
    const member = this.listed.get(other)
    if (member === undefined) return
    this.listed.delete(other)
    if (how === 'crash') for (const listener of this.crashListeners) listener(other.name)
    this.follower?.onEvent(
      how === 'leave' ? { type: how, member } : { type: 'fail', member, from: '' },
    )
    const failure = {}
    this.failures.set(other, failure)
    this.process.after(FORGET_MS, () => {
      if (this.failures.get(other) === failure) this.follower?.onEvent({ type: 'forget', member })
    })
  }
}

function listedAs({ host, kind, name }: Member): Listed {
  const speaks = { map: true, answersConditions: kind !== 'map', links: {} }
  return { name, host, port: 7_946, local: false, speaks } as Listed
}
