import { listNames } from './health.ts'
import type { ClusterNode } from './node.ts'

const LONGEST_WAIT_MS = 10_000

/** A member that has a replica of the maps. */
interface CopySource {
  readonly name: string
  /** Whether this process had all of that member's writes when the two last compared their data. */
  readonly isCaughtUpWith: boolean
}

/**
 * Stops a new process from acquiring a lease before it has copied the maps, because work under that
 * lease would miss the previous holder's writes. The wait comes before the lease is requested, so
 * other processes can acquire the lease in the meantime.
 */
export class InitialCopy {
  private readonly node: ClusterNode
  private sources: () => readonly CopySource[] = () => []
  /**
   * True once the process has joined with a full copy of the maps, or has given up waiting. From
   * then on, `SharedWrites` ensures that a lease's next holder sees the previous holder's writes.
   */
  private isOver = false
  private waitingSince: number | undefined

  constructor(node: ClusterNode) {
    this.node = node
    // Once we have joined and have nothing left to copy, never wait again. Otherwise the first
    // process of a cluster would wait for a copy of the maps as soon as a second one appeared.
    node.view.changes.add(() => {
      this.isOver ||= node.phase !== 'joining' && this.awaited().length === 0
    })
  }

  attach(sources: () => readonly CopySource[]): void {
    this.sources = sources
  }

  get isWaiting(): boolean {
    return this.waitingSince !== undefined && !this.isOver && this.awaited().length > 0
  }

  /**
   * Returns the reason why no lease may be acquired yet, if any. After `LONGEST_WAIT_MS`, counted
   * from the first call that returned a reason, it warns and gives up waiting.
   */
  obstacle(): string | undefined {
    const awaited = this.isOver ? [] : this.awaited()
    if (awaited.length === 0) return undefined
    const { clock, logger } = this.node
    const names = listNames(awaited)
    this.waitingSince ??= clock.now()
    if (clock.now() < this.waitingSince + LONGEST_WAIT_MS) {
      return `This process is still copying the maps of ${names}.`
    }
    this.isOver = true
    logger.warn(
      `This process has not copied the maps of ${names} within ${LONGEST_WAIT_MS} ms, and takes locks, singletons and objects without them. Their work may miss what the last holder wrote. A process may be blocked, or its link port closed.`,
    )
    return undefined
  }

  /**
   * Returns the members whose maps we still have to copy.
   *
   * Until we have a full copy from a process that has finished joining, we wait even for
   * unreachable members, because they may only be busy. With such a copy, we wait only for
   * reachable members, and only until we have joined.
   */
  private awaited(): string[] {
    const { node } = this
    const sources = this.sources().filter(({ name }) => node.membership.get(name) !== undefined)
    const missing = sources.flatMap(({ name, isCaughtUpWith }) => (isCaughtUpWith ? [] : name))
    const hasCopy = sources.some(
      ({ name, isCaughtUpWith }) => isCaughtUpWith && node.view.statusOf(name)?.rank !== undefined,
    )
    if (!hasCopy) return missing
    return node.phase === 'joining' ? missing.filter((name) => !node.isLost(name)) : []
  }
}
