import { within } from '../../clock.ts'
import type { NodeRecord } from '../../core/index.ts'
import { NO_BYTES } from '../../links/content.ts'
import { MAX_HEADROOM } from '../../links/requests/types.ts'
import type { LinkNode } from '../../links/sockets/link-node.ts'
import { bytesFromText } from '../../wire/text.ts'
import type { Parts } from '../setup/parts.ts'
import { RAW } from './handlers.ts'

/** How often the leave is sent again to a peer that has not confirmed it. */
const REPEAT_MS = 200

/**
 * A request that every peer answers with "no handler". Unlike a probe, both it and its
 * response stay behind earlier small requests and responses.
 */
const MARKER = {
  handler: 'hearsay:leaving',
  key: undefined,
  headroom: MAX_HEADROOM,
  form: RAW,
  data: NO_BYTES,
}

/**
 * Lets a leaving member answer all that its linked peers sent before they knew of the leave. The
 * wait for a peer ends early if it fails or its link closes, and at the deadline in any case.
 */
export class Drain {
  private readonly parts: Parts
  private readonly links: LinkNode
  private readonly deadline: number
  private readonly stopping = new Map<string, Promise<void>>()

  constructor(parts: Parts, links: LinkNode, deadline: number) {
    this.parts = parts
    this.links = links
    this.deadline = deadline
  }

  /** Tells the linked peers of the leave, and resolves when their last requests have arrived. */
  async stopRequests(): Promise<void> {
    for (const { member } of this.links.states) {
      if (!this.stopping.has(member)) this.stopping.set(member, this.stop(member))
    }
    await Promise.all(this.stopping.values())
  }

  /** Resolves when the peers have read the replies that were sent so far. */
  async deliverReplies(): Promise<void> {
    await Promise.all(this.links.states.map(({ member }) => this.deliver(member)))
  }

  private async stop(name: string): Promise<void> {
    await this.notify(name)
    // The peer's response to `MARKER` proves that its earlier small requests have arrived. A large
    // request travels in parts, which that response can overtake. So we send `MARKER` again until a
    // whole round trip passes without a new part.
    let parts: number | undefined
    while (parts !== this.links.requestParts(name) && this.awaited(name)) {
      parts = this.links.requestParts(name)
      await this.roundTrip(name)
    }
  }

  private async deliver(name: string): Promise<void> {
    let hasMore = true
    while (hasMore && this.awaited(name)) {
      hasMore = this.links.hasLargeResponse(name)
      await this.roundTrip(name)
    }
  }

  private async notify(name: string): Promise<void> {
    const { clock, engine } = this.parts
    const { promise: confirmed, resolve: confirm } = Promise.withResolvers<true>()
    // Every notice stays valid, because a busy or distant peer answers later than we repeat.
    const endings: (() => void)[] = []
    for (let peer = this.awaited(name); peer !== undefined; peer = this.awaited(name)) {
      endings.push(engine.sendLeave(clock.now(), peer, () => confirm(true)))
      if (await within(clock, REPEAT_MS, confirmed, true)) break
    }
    for (const end of endings) end()
  }

  private roundTrip(name: string): Promise<unknown> {
    const timeoutMs = this.deadline - this.parts.clock.now()
    return new Promise((settle) => this.links.request(name, { ...MARKER, timeoutMs, settle }))
  }

  /** Returns the peer's record, unless there is no point in waiting for that peer any longer. */
  private awaited(name: string): NodeRecord | undefined {
    const { isClosed, clock, engine, snapshots } = this.parts
    if (isClosed || clock.now() >= this.deadline || !this.links.hasLink(name)) return undefined
    if (snapshots.byName(name)?.state === 'failed') return undefined
    return engine.member(bytesFromText(name))?.record
  }
}
