import { Emitter } from '../../common/emitter.ts'

/** How many goodbyes may wait for their counterpart. One that is dropped counts as a failure. */
const MAX_UNMATCHED = 1_000

/**
 * Tells a process that has certainly ended from one that gossip only says has left. Gossip's goodbye
 * names no instance, so an old one can pass for that of a running namesake whose clock is behind. The
 * process's own `bye`, on a link or by packet, does name it, and may come before, after, or several times.
 */
export class Goodbyes {
  /** Like a departure, but a goodbye is `failed` until a `bye` confirms it, and then `left`. */
  readonly verdicts: Emitter<[name: string, instanceId: string | undefined, 'left' | 'failed']>
  private readonly unmatched = new Map<string, { instanceId: string; from: 'gossip' | 'process' }>()

  constructor(failed: (error: unknown) => void) {
    this.verdicts = new Emitter(failed)
  }

  /** A verdict that came now would be taken for one on the member that is listed. */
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
