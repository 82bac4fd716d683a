import { currentCluster } from '../../join-cluster.ts'
import { internalsOf } from '../support/internals.ts'
import { EVERYTHING } from './everything.ts'
import { type Apply, type Durations, TagLog } from './tag-log.ts'

/** The memory for one entry in Next.js's list of revalidated tags. */
const TAG_BYTES = 200
/** Next.js's list of revalidated tags may use this fraction of the adapters' memory budget. */
const LIST_PART = 1 / 4

/** Shares the revalidated Next.js tags of this process with the other processes. */
export class Revalidations {
  private readonly apply: Apply
  private readonly list: Map<string, unknown>
  private maxListed = Number.POSITIVE_INFINITY
  private joined: Promise<TagLog> | undefined

  /**
   * @param apply revalidates tags in this process: the tags from other processes, or `EVERYTHING`
   * @param list Next.js's list of revalidated tags, which Next.js itself never trims
   */
  constructor(apply: Apply, list: Map<string, unknown> = new Map()) {
    this.apply = apply
    this.list = list
  }

  /**
   * Resolves when this process has applied the revalidations of the other processes, or at once
   * during a build. Never rejects: if joining fails, Next.js works as in a single process.
   */
  async synced(): Promise<void> {
    if (process.env['NEXT_PHASE'] === 'phase-production-build') return
    await this.join().catch(() => undefined)
  }

  /**
   * Sends a revalidation to the other processes.
   * @throws HearsayError if this process cannot join, or has left
   */
  async publish(tags: string | string[], durations: Durations | undefined): Promise<void> {
    const log = await this.join()
    await Promise.all([log.add([tags].flat(), durations), this.trimList()])
  }

  private join(): Promise<TagLog> {
    this.joined ??= this.begin()
    return this.joined
  }

  private async begin(): Promise<TagLog> {
    const cluster = await currentCluster().catch((error: unknown) => {
      console.error(`hearsay: revalidateTag reaches only this process. ${String(error)}`)
      throw error
    })
    const share = internalsOf(cluster).node.memory.shares.adapters
    share.track(() => TAG_BYTES * this.list.size)
    this.maxListed = (LIST_PART * share.maxBytes) / TAG_BYTES
    const log = new TagLog(cluster, async (tags, durations) => {
      await Promise.all([this.apply(tags, durations), this.trimList()])
    })
    await log.start()
    return log
  }

  /**
   * Replaces an overlong list of revalidated tags with the one tag that covers everything. The list
   * is cleared and that tag is added in the same turn of the event loop, so no request sees an
   * empty list.
   */
  private async trimList(): Promise<void> {
    if (this.list.size <= this.maxListed) return
    this.list.clear()
    await this.apply([EVERYTHING], undefined)
  }
}
