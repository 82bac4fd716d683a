import type { Answer } from './world/api.ts'

/** What a client asked for. */
export interface Deed {
  readonly key: string
  /** The member that was asked. */
  readonly member: string
  readonly isDelete: boolean
  /** Time to live; 0 when it stays. */
  readonly ttlMs: number
  /** The version that the same member had of this key right before, in the same life. */
  readonly before?: string | undefined
}

/** One write or delete, and what its client was told. */
export interface Line extends Deed {
  /** Stands in the value, so that whoever reads it knows whose it is. */
  readonly id: number
  readonly askedAt: number
  /**
   * `refused`: the answer says that nothing was changed. `unknown`: no answer, or none that tells.
   * `absent`: the member did not have the key. It still records the delete, but reports no version.
   */
  outcome: 'written' | 'refused' | 'unknown' | 'absent'
  answeredAt: number
  version: string | undefined
  /** Members that said they have it, the one that was asked included, less those that lost it since. */
  readonly holders: Set<string>
}

/** Answers by which nothing was changed. */
const REFUSALS = new Set([400, 404, 409, 412, 413, 501, 507])

/** What the clients did and were told: the truth that the replicas are held against. */
export class Ledger {
  readonly lines: Line[] = []
  /** Whether there may be values that none of the clients wrote. */
  hasLies = false
  private liedUntil = 0
  /** When a member's disk was last set back. */
  private readonly setBackAt = new Map<string, number>()

  begin(deed: Deed): Line {
    const line: Line = {
      ...deed,
      id: this.lines.length + 1,
      askedAt: Date.now(),
      outcome: 'unknown',
      answeredAt: Number.POSITIVE_INFINITY,
      version: undefined,
      holders: new Set(),
    }
    this.lines.push(line)
    return line
  }

  /** An answer with a version says that it is written, also where too few others confirmed. */
  answered(line: Line, { status, version, body }: Answer): void {
    line.answeredAt = Date.now()
    if ((status === 200 || status === 504) && version !== undefined) {
      line.outcome = 'written'
      line.version = version
      const { holders = [] } = JSON.parse(body.toString()) as { holders?: string[] }
      for (const holder of [line.member, ...holders]) {
        const setBackAt = this.setBackAt.get(holder) ?? 0
        if (setBackAt < line.askedAt) line.holders.add(holder)
      }
    } else if (status === 404 && line.isDelete) line.outcome = 'absent'
    else if (REFUSALS.has(status) || isOverload(status, body)) line.outcome = 'refused'
  }

  /**
   * That member's disk is now as it was at that time: it cannot have later writes any more. A
   * write that nobody else had confirmed may be lost with it.
   */
  diskWentBack(member: string, to: number): void {
    this.setBackAt.set(member, Date.now())
    for (const line of this.lines) if (line.answeredAt > to) line.holders.delete(member)
  }

  /** That member was found to have these versions, whether or not it had confirmed them. */
  seenAt(member: string, versions: ReadonlyMap<string, string> | undefined): void {
    for (const line of this.lines) {
      const isHeld = line.outcome === 'written' && versions?.get(line.key) === line.version
      if (isHeld && line.askedAt > this.liedUntil) line.holders.add(member)
    }
  }

  /** A member without a disk has left, and had to give its writes to those that stay. */
  handedOver(member: string, heirs: readonly string[]): void {
    for (const { holders } of this.lines) {
      if (holders.has(member)) for (const heir of heirs) holders.add(heir)
    }
    this.diskWentBack(member, 0)
  }

  /** Somebody who could write anything did so: nobody is held to what was written until now. */
  liarWasHere(): void {
    this.hasLies = true
    this.liedUntil = Date.now()
    for (const line of this.lines) line.holders.clear()
  }
}

function isOverload(status: number, body: Buffer): boolean {
  return status === 503 && body.includes('ERR_KV_OVERLOAD')
}

/** The number of the line that wrote this value. */
export function lineOf(value: Buffer): number {
  return Number(/^#(\d+) /.exec(value.toString('latin1', 0, 16))?.[1])
}

export function contentOf({ id }: Line, bytes: number): Buffer {
  const mark = `#${id} `
  return Buffer.from(mark.padEnd(Math.max(bytes, mark.length), '.'))
}
