import { Emitter } from '../../common/emitter.ts'

/**
 * A graceful leave takes two messages: gossip's leave message and the process's own `bye`. This is
 * the maximum number of leaves that may wait for their second message. Above this limit we forget
 * the oldest leave, which then counts as a failure.
 */
const MAX_UNMATCHED = 1_000

/**
 * Confirms that a process has really stopped when gossip reports that it left.
 *
 * Gossip alone can be wrong, because its leave message has no instance id. Suppose that A leaves,
 * and restarts under the same name with a clock that is behind. The old leave message then seems
 * newer than the new A, and removes it.
 *
 * The process's own `bye` message, sent on a link or by packet, does have the id. It may arrive
 * before or after the gossip, and more than once.
 */
export class Goodbyes {
  /**
   * Emits for each departure. A graceful leave is emitted as `left` only once the process's `bye`
   * has confirmed it. If gossip reports the leave first, it is emitted as `failed`, and again as
   * `left` when the `bye` arrives.
   */
  readonly verdicts: Emitter<[name: string, instanceId: string | undefined, 'left' | 'failed']>
  private readonly unmatched = new Map<string, { instanceId: string; from: 'gossip' | 'process' }>()

  constructor(failed: (error: unknown) => void) {
    this.verdicts = new Emitter(failed)
  }

  /**
   * Forgets an unconfirmed leave when a member with that name is present again, because a late
   * `bye` would otherwise report the new member as having left.
   */
  present(name: string): void {
    if (this.unmatched.get(name)?.from === 'gossip') this.unmatched.delete(name)
  }

  absent(name: string, instanceId: string | undefined, how: 'left' | 'failed'): void {
    const isGoodbye = how === 'left' && instanceId !== undefined
    if (!isGoodbye) this.unmatched.delete(name)
    const isConfirmed = isGoodbye && this.match(name, instanceId, 'gossip')
    this.verdicts.emit(name, instanceId, isConfirmed ? 'left' : 'failed')
  }

  bye(name: string, instanceId: string): void {
    if (this.match(name, instanceId, 'process')) this.verdicts.emit(name, instanceId, 'left')
  }

  private match(name: string, instanceId: string, from: 'gossip' | 'process'): boolean {
    const { unmatched } = this
    const earlier = unmatched.get(name)
    unmatched.delete(name)
    if (earlier?.instanceId === instanceId && earlier.from !== from) return true
    unmatched.set(name, { instanceId, from })
    const [oldest] = unmatched.keys()
    if (unmatched.size > MAX_UNMATCHED && oldest !== undefined) unmatched.delete(oldest)
    return false
  }
}
