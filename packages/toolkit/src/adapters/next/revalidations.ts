import { createHash, randomUUID } from 'node:crypto'
import { currentCluster } from '../../join-cluster.ts'
import type { ReplicatedMap } from '../../map/replicated-map.ts'
import { internalsOf } from '../support/internals.ts'

/** With them, what has the tag is old from now on, and may be shown for `expire` more seconds. */
export interface Durations {
  readonly expire?: number
}

/** The last time that somebody revalidated a tag. */
interface Revalidation {
  readonly tag: string
  readonly durations?: Durations
  readonly at: number
  /** The process that did; it knows already. */
  readonly by: string
}

/** The tags that were revalidated at any process. They stay known for as long as any process runs. */
export class Revalidations {
  private readonly by = randomUUID()
  private readonly apply: (tags: string[], durations: Durations | undefined) => Promise<void>
  private joined: Promise<ReplicatedMap<Revalidation>> | undefined

  /** @param apply told what others revalidate */
  constructor(apply: Revalidations['apply']) {
    this.apply = apply
  }

  /**
   * Resolves when this process knows what the others revalidated. Never rejects: without the others,
   * Next.js works as it does alone.
   */
  async known(): Promise<void> {
    if (process.env['NEXT_PHASE'] === 'phase-production-build') return
    await this.join().catch(() => undefined)
  }

  /** Tells the others. @throws HearsayError: it could not */
  async tell(tags: string | string[], durations: Durations | undefined): Promise<void> {
    const all = [tags].flat()
    const what = { ...(durations && { durations: { ...durations } }), at: Date.now(), by: this.by }
    const map = await this.join()
    await Promise.all(all.map((tag) => map.set(keyOf(tag), { tag, ...what })))
  }

  private join(): Promise<ReplicatedMap<Revalidation>> {
    this.joined ??= this.begin()
    return this.joined
  }

  private async begin(): Promise<ReplicatedMap<Revalidation>> {
    const cluster = await currentCluster().catch((error: unknown) => {
      console.error(`hearsay: revalidateTag reaches only this process. ${String(error)}`)
      throw error
    })
    const map = internalsOf(cluster).map<Revalidation>('next')
    map.on('change', async ({ value }) => {
      if (value !== undefined && value.by !== this.by) await this.apply([value.tag], left(value))
    })
    // All of them apply, because nothing says how old the content of this build is: copying changes
    // the times of its files, and a new build may reuse fetched data.
    const all = Array.from(map, ([, each]) => each)
    const timed = all.filter(({ durations }) => durations !== undefined)
    await Promise.all(timed.map((each) => this.apply([each.tag], left(each))))
    // These go together, because Next.js 14 writes its whole list to disk at each call.
    const others = all.flatMap(({ tag, durations }) => (durations === undefined ? tag : []))
    await this.apply(others, undefined)
    return map
  }
}

/** A tag may be longer than a key. */
function keyOf(tag: string): string {
  return createHash('sha256').update(tag).digest('base64url')
}

/** What is left of the time in which old pages may be shown. */
function left({ durations, at }: Revalidation): Durations | undefined {
  if (durations?.expire === undefined) return durations
  return { expire: Math.max(0, durations.expire - (Date.now() - at) / 1_000) }
}
