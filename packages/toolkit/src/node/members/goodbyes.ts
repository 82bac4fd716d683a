import { Emitter } from '../../common/emitter.ts'

/**
 * A graceful leave is confirmed by two messages: gossip's leave message and the process's own
 * `bye`. This is the maximum number of processes for which only one of the two has arrived. Beyond
 * it the oldest is forgotten, and its departure is treated as a failure.
 */
const MAX_UNMATCHED = 1_000

/**
 * Distinguishes a process that has certainly stopped from one that only gossip reports as having
 * left. Gossip's leave message has no instance id. An old leave message can therefore be applied to
 * a new, running process with the same name, if that process's clock is behind. The process's own
 * `bye` message, sent on a link or by packet, does have the id. It may arrive before or after the
 * gossip, and more than once.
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
