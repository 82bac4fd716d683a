import type { Span } from '../../wire/span.ts'
import { ALIVE, DEAD } from './state.ts'

const ZEROS = new Uint8Array(6)

/**
 * Tracks the range of versions that every member understands, and the range of versions in use. Two
 * ranges need less memory than a list of members.
 */
class Versions {
  private min = 0
  private max = 255
  private lowest = 255
  private highest = 0

  understands(min: number, max: number): void {
    this.min = Math.max(this.min, min)
    this.max = Math.min(this.max, max)
  }

  speaks(version: number): void {
    this.lowest = Math.min(this.lowest, version)
    this.highest = Math.max(this.highest, version)
  }

  get areUnderstood(): boolean {
    return this.lowest >= this.min && this.highest <= this.max
  }

  describe(what: string): string {
    return (
      `all members support ${what} versions ${this.min} to ${this.max}, ` +
      `and versions ${this.lowest} to ${this.highest} are in use`
    )
  }
}

/**
 * Checks that all members of two merging clusters understand each other (Go: `verifyProtocol`).
 * Each live member understands a range of versions. The version that each member uses, whether it
 * is alive or not, must lie within all these ranges. The rule applies to both protocol and delegate
 * versions.
 */
export class VersionOverlap {
  private readonly protocol = new Versions()
  private readonly delegate = new Versions()

  /**
   * Adds the versions of one member in the peer's table. A version list of fewer than six bytes is
   * treated as version 0, which no member accepts.
   */
  add(state: number, { bytes, start, length }: Span): void {
    if (length >= 6) this.addKnown(state, bytes, start)
    else this.addKnown(DEAD, ZEROS)
  }

  addKnown(state: number, versions: Uint8Array, start = 0): void {
    if (state === ALIVE) {
      this.protocol.understands(versions[start], versions[start + 1])
      this.delegate.understands(versions[start + 3], versions[start + 4])
    }
    this.protocol.speaks(versions[start + 2])
    this.delegate.speaks(versions[start + 5])
  }

  get isEmpty(): boolean {
    return !this.protocol.areUnderstood || !this.delegate.areUnderstood
  }

  describe(): string {
    return `${this.protocol.describe('protocol')}; ${this.delegate.describe('delegate protocol')}`
  }
}
