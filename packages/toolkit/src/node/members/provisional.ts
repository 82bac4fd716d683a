import { Emitter } from '../../common/emitter.ts'
import type { MemberState } from './member-state.ts'
import type { Membership } from './membership.ts'

interface Failure {
  /** The failed member's instance id, or undefined if its state had not arrived. */
  readonly instanceId: string | undefined
  readonly wasLeaving: boolean
  /**
   * True if gossip lists a member with this name again, but we do not know yet whether it is the
   * same process or a restarted one.
   */
  isListed: boolean
  readonly waiting: (() => void)[]
}

interface Parts {
  readonly membership: Membership
  readonly state: MemberState
  failed(what: string, error: unknown): void
}

/**
 * Tracks provisional failures. A provisional failure is one that gossip reports early, before
 * normal failure detection has finished. It may be a false alarm, even if the member's link has
 * closed too. Ownership, requests and presence react to it immediately. Features that could lose
 * data or run work twice wait for `confirmed` instead, which normally comes no sooner than probes
 * and suspicion would have detected the failure. It can come sooner, for example if a new process
 * takes the member's name.
 */
export class ProvisionalFailures {
  /**
   * Emits when a failure is no longer provisional, whether it was confirmed or the member came
   * back.
   */
  readonly ended: Emitter<[]>
  /** Emits when a member has left or has failed for good. */
  readonly confirmed: Emitter<[name: string]>
  private readonly state: MemberState
  /**
   * The unconfirmed failures, by member name. The map needs no size limit, because it holds only
   * members that gossip lists now or listed within the last few seconds.
   */
  private readonly byName = new Map<string, Failure>()

  constructor(node: Parts, isLeaving: (name: string) => boolean) {
    const { membership, state } = node
    const failed = (error: unknown): void => node.failed('Removing a member', error)
    this.state = state
    this.ended = new Emitter(failed)
    this.confirmed = new Emitter(failed)
    membership.failsEarly.add((name) => {
      const known = this.byName.get(name)
      if (known !== undefined) {
        known.isListed = false
        return
      }
      const instanceId = state.instanceOf(name)
      this.byName.set(name, {
        instanceId,
        wasLeaving: isLeaving(name),
        isListed: false,
        waiting: [],
      })
    })
    membership.absent.add((name) => {
      const failure = this.byName.get(name)
      if (failure === undefined) this.confirmed.emit(name)
      else if (failure.isListed) this.end(name, failure, true)
    })
    membership.staysFailed.add((name) => {
      const failure = this.byName.get(name)
      if (failure?.isListed === false) this.end(name, failure, true)
    })
    membership.present.add(({ name }) => {
      const failure = this.byName.get(name)
      if (failure === undefined) return
      failure.isListed = true
      for (const resume of failure.waiting.splice(0)) resume()
    })
  }

  /**
   * The members whose failure is still unconfirmed, and that had not begun to leave. If such a
   * member comes back, it can take over from a leaving process.
   */
  get staying(): string[] {
    return [...this.byName].flatMap(([name, { wasLeaving }]) => (wasLeaving ? [] : name))
  }

  get size(): number {
    return this.byName.size
  }

  /**
   * Resolves when a member that was provisionally reported as failed is back, or its failure is
   * confirmed. Returns undefined if there is nothing to wait for.
   */
  whileAbsent(name: string): Promise<void> | undefined {
    const failure = this.byName.get(name)
    if (failure?.isListed !== false) return undefined
    return new Promise((resolve) => failure.waiting.push(resolve))
  }

  /**
   * Called when a member's state has arrived. Its instance id shows whether the same process has
   * come back.
   */
  synced(name: string): void {
    const failure = this.byName.get(name)
    if (failure === undefined) return
    const { instanceId } = failure
    this.end(name, failure, instanceId !== undefined && instanceId !== this.state.instanceOf(name))
  }

  private end(name: string, { waiting }: Failure, hasFailed: boolean): void {
    this.byName.delete(name)
    this.ended.emit()
    if (hasFailed) this.confirmed.emit(name)
    for (const resume of waiting) resume()
  }
}
