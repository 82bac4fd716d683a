import type { Link } from './link.ts'

const LINKS_AT_ONCE = 4
const OPENING_PROBES = 3
/** A link whose peer has not answered for this long gives up its turn. */
const TURN_MS = 100

/**
 * Probes links for the quick round trip that starts their speed test, a few at a time. A process
 * that probed a hundred links at once would be too busy to see a quick answer on any of them.
 */
export class SpeedTestQueue {
  private readonly waiting = new Set<Link>()
  /** The links whose turn it is, and since when. */
  private readonly active = new Map<Link, number>()

  /** Queues the link if it needs a test. */
  offer(now: number, link: Link): void {
    // A starting process is slow in the handshake, so a new link may only seem to be distant.
    if (link.window.isNear ? link.speedTest.isDue(now) : !link.hasLasted) this.waiting.add(link)
    this.advance(now)
  }

  probeAnswered(now: number, link: Link): void {
    if (link.speedTest.isRunning) return
    this.active.delete(link)
    // The processes of a new link are often still busy. Try again at once.
    if (link.probesAnswered < OPENING_PROBES) this.offer(now, link)
    else this.advance(now)
  }

  closed(link: Link): void {
    this.waiting.delete(link)
    this.active.delete(link)
  }

  private advance(now: number): void {
    const { waiting, active } = this
    for (const [link, since] of active) if (now - since >= TURN_MS) active.delete(link)
    for (const link of waiting) {
      if (active.size >= LINKS_AT_ONCE) return
      waiting.delete(link)
      active.set(link, now)
      link.probe(now)
    }
  }
}
