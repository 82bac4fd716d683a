import { BYTES } from '../../codec/values.ts'
import type { ClusterNode } from '../../node/node.ts'

/** The median of this many ignores a single pause, and follows a new route after three answers. */
const SAMPLES = 5
/** Slower than this is no longer distance, and nobody's client should wait for it. */
const LONGEST_MS = 1_000
/** Every release answers it at once, with "no handler". */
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

/** How long each peer takes to answer over its link. Bound: the present members. */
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

  /** A request that timed out gives no sample, so this one waits for as long as it takes. */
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

  /** It starts from the greeting of the link. Undefined until there is one. */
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
