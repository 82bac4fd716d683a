// Network coordinates after Dabek et al., "Vivaldi: A Decentralized Network Coordinate System",
// with Serf's additions and constants: a median filter, an adjustment term, and gravity.
import { type Coordinate, DIMENSIONS, isPlausible } from '../wire/payloads.ts'

const MAX_ERROR = 1.5
const MIN_HEIGHT = 1e-5
/**
 * The constants c_e and c_c of the Vivaldi paper: how much one sample may change our error estimate
 * and our position.
 */
const GAIN = 0.25
const MEDIAN_SAMPLES = 3
const ADJUSTMENT_SAMPLES = 20
const GRAVITY_RADIUS = 150
const MAX_RTT_SECONDS = 10
const EPSILON = 1e-6

const ORIGIN: Coordinate = {
  vector: new Array<number>(DIMENSIONS).fill(0),
  error: MAX_ERROR,
  adjustment: 0,
  height: MIN_HEIGHT,
}

/** Estimates the round-trip time between two coordinates. */
export function estimateSeconds(a: Coordinate, b: Coordinate): number {
  const adjusted = distance(a, b) + a.adjustment + b.adjustment
  return adjusted > 0 ? adjusted : distance(a, b)
}

function distance(a: Coordinate, b: Coordinate): number {
  return Math.hypot(...difference(a, b)) + a.height + b.height
}

function difference(a: Coordinate, b: Coordinate): number[] {
  return a.vector.map((value, axis) => value - b.vector[axis])
}

export class Vivaldi {
  own = ORIGIN
  /** The latest coordinate and round-trip times of each member that we have probed, by name. */
  readonly peers = new Map<string, { readonly coordinate: Coordinate; readonly rtts: number[] }>()
  private residuals: number[] = []
  private readonly random: () => number

  constructor(random: () => number) {
    this.random = random
  }

  observe(name: string, other: Coordinate, rttSeconds: number): void {
    if (!(rttSeconds >= 0 && rttSeconds <= MAX_RTT_SECONDS)) return
    const rtts = [...(this.peers.get(name)?.rtts ?? []), rttSeconds].slice(-MEDIAN_SAMPLES)
    this.peers.set(name, { coordinate: other, rtts })
    const rtt = Math.max(EPSILON, rtts.toSorted((a, b) => a - b)[rtts.length >> 1])

    const miss = rtt - estimateSeconds(this.own, other)
    const weight = (GAIN * this.own.error) / Math.max(EPSILON, this.own.error + other.error)
    const error = Math.min(
      MAX_ERROR,
      this.own.error * (1 - weight) + (weight * Math.abs(miss)) / rtt,
    )
    this.moveAway(other, weight * miss)

    this.residuals = [...this.residuals, rtt - distance(this.own, other)].slice(-ADJUSTMENT_SAMPLES)
    const adjustment = this.residuals.reduce((sum, each) => sum + each) / (2 * ADJUSTMENT_SAMPLES)
    this.own = { ...this.own, error, adjustment }

    this.moveAway(ORIGIN, -((estimateSeconds(this.own, ORIGIN) / GRAVITY_RADIUS) ** 2))
    if (isPlausible(this.own)) return
    this.own = ORIGIN
    this.residuals = []
  }

  private moveAway(other: Coordinate, force: number): void {
    const { own } = this
    const apart = difference(own, other)
    const coincide = Math.hypot(...apart) <= EPSILON
    const direction = coincide ? apart.map(() => this.random() - 0.5) : apart
    const scale = force / Math.hypot(...direction)
    const lift = coincide ? 0 : (own.height + other.height) * scale
    this.own = {
      ...own,
      vector: own.vector.map((value, axis) => value + direction[axis] * scale),
      height: Math.max(MIN_HEIGHT, own.height + lift),
    }
  }
}
