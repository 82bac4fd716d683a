import { BYTES } from '../../codec/values.ts'
import type { ClusterNode } from '../../node/node.ts'

/**
 * The number of samples for the median. With five, the median ignores a single pause, and reflects
 * a new network route after three answers.
 */
const SAMPLES = 5
/**
 * The maximum round trip to allow for. A longer one is not explained by distance, and no client
 * should have to wait for it.
 */
const LONGEST_MS = 1_000
/** A request for measuring the round trip. A peer answers it immediately with "no handler". */
const PROBE = {
  handler: '',
  key: undefined,
  timeoutMs: 5_000,
  form: BYTES,
  data: new Uint8Array(0),
}

interface Estimate {
  readonly samples: number[]
  medianMs: number
  isProbing: boolean
}

/**
 * Estimates the round-trip time to each peer over its link. It keeps at most one entry for each
 * current member.
 */
export class RoundTrips {
  private readonly node: ClusterNode
  private readonly byMember = new Map<string, Estimate>()

  constructor(node: ClusterNode) {
    this.node = node
    node.departures.add((name) => this.byMember.delete(name))
  }

  msTo(member: string): number {
    return Math.min(LONGEST_MS, this.estimateOf(member)?.medianMs ?? 0)
  }

  record(member: string, tookMs: number): void {
    const estimate = this.estimateOf(member)
    if (estimate === undefined) return
    const { samples } = estimate
    if (samples.push(tookMs) > SAMPLES) samples.shift()
    estimate.medianMs = samples.toSorted((one, other) => one - other)[(samples.length - 1) >> 1]
  }

  /**
   * Measures the round trip with a separate request that has a long timeout. This is needed because
   * a request that timed out gives no sample.
   */
  probe(member: string): void {
    const { clock, requests } = this.node
    const estimate = this.estimateOf(member)
    if (estimate === undefined || estimate.isProbing) return
    estimate.isProbing = true
    const sentAt = clock.now()
    requests.requestBytes(member, PROBE, ({ outcome }) => {
      estimate.isProbing = false
      if (outcome === 'no-handler') this.record(member, clock.now() - sentAt)
    })
  }

  /**
   * Returns the estimate of a member's round-trip time. A new estimate starts from the round trip
   * of the link's handshake. Undefined if there is neither an estimate nor a link yet.
   */
  private estimateOf(member: string): Estimate | undefined {
    const known = this.byMember.get(member)
    if (known !== undefined) return known
    const link = this.node.linkStates.find((each) => each.member === member)
    if (link === undefined) return undefined
    const estimate = { samples: [link.roundTripMs], medianMs: link.roundTripMs, isProbing: false }
    this.byMember.set(member, estimate)
    return estimate
  }
}
