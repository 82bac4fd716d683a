// Clients that write without a pause, and the record of what the cluster has acknowledged to them.
import { setTimeout as sleep } from 'node:timers/promises'
import { defer, untilNone } from '../../../support/index.ts'

export interface Write {
  readonly key: string
  /** A write without a value deletes the key. */
  readonly value?: string | undefined
  readonly acks?: number
  readonly ttlMs?: number
  /** The write is conditional, and requires that the key has this value, or none if it is null. */
  readonly ifValue?: string | null | undefined
}

/** A process that takes writes. */
export interface Target {
  readonly id: string
  readonly takesConditions: boolean
  /** Rejects unless the process acknowledges the write. */
  write(write: Write): Promise<void>
  contents(): Promise<Record<string, string>>
}

type Value = string | undefined

interface Entry {
  /** The values that the key may have. A write that was not acknowledged may still take effect. */
  readonly allowed: Value[]
  /** The process that may have the only copy, and the values that remain if that copy is lost. */
  unconfirmed?: { readonly at: Target; readonly before: Value[] } | undefined
}

/** Each client writes these kinds in turn. The last ones change keys from earlier steps of a deploy. */
const KINDS = {
  plain: {},
  confirmed: { acks: 1 },
  lasting: { ttlMs: 3_600_000 },
  expiring: { ttlMs: 2_000 },
  created: { ifValue: null },
  overwritten: {},
  swapped: {},
  deleted: {},
} satisfies Record<string, Partial<Write>>
type Kind = keyof typeof KINDS

const CHANGES: Kind[] = ['overwritten', 'swapped', 'deleted']
const CONDITIONAL: Kind[] = ['created', 'swapped']
const PAUSE_MS = 25

export class Ledger {
  readonly counts = { acknowledged: 0, refused: 0 }
  private readonly entries = new Map<string, Entry>()
  /** The keys that a client will change once, oldest first. The queue grows as the deploy goes on. */
  private readonly changeable: { key: string; value: string }[] = []
  private readonly kindsAt = new Map<Target, Set<Kind>>()
  private isComparing = false
  private isOver = false
  private number = 0

  constructor() {
    defer(() => {
      this.isOver = true
    })
  }

  /** Starts a client, which goes on while its process shuts down. */
  async writeAt(target: Target, ended: Promise<unknown>): Promise<void> {
    let isRunning = true
    void ended.then(() => {
      isRunning = false
    })
    const goesOn = () => isRunning && !this.isOver
    this.kindsAt.set(target, new Set())
    while (goesOn()) {
      for (const kind of kindsFor(target)) {
        if (goesOn()) await this.write(target, kind)
        await sleep(PAUSE_MS)
      }
    }
  }

  /** Waits until each process has acknowledged a new write of every kind. */
  async untilAllWrite(targets: Target[]): Promise<void> {
    for (const target of targets) this.kindsAt.get(target)?.clear()
    await untilNone(() =>
      targets.flatMap((target) =>
        kindsFor(target)
          .filter((kind) => this.kindsAt.get(target)?.has(kind) !== true)
          .map((kind) => `${target.id} acknowledges no write of the kind "${kind}"`),
      ),
    )
  }

  /** Waits until each process has every write that was acknowledged before the call. */
  async untilAllHaveTheKeys(targets: Target[], wait = untilNone): Promise<void> {
    // A later change could hide that a key was lost.
    this.isComparing = true
    const entries = [...this.entries]
    for (const target of targets) {
      await wait(async () => {
        const contents = await target.contents()
        return entries
          .filter(([key, { allowed }]) => !allowed.includes(contents[key]))
          .map(([key]) => `${key} is ${describe(contents[key])} at ${target.id}`)
      })
    }
    for (const [, entry] of entries) entry.unconfirmed = undefined
    this.isComparing = false
  }

  /** A killed process without a disk may take along the writes that asked for no confirmation. */
  excuseWritesAt(target: Target): void {
    for (const { allowed, unconfirmed } of this.entries.values()) {
      if (unconfirmed?.at === target) allowed.push(...unconfirmed.before)
    }
  }

  private async write(target: Target, kind: Kind): Promise<void> {
    const isChange = CHANGES.includes(kind)
    const old = isChange && !this.isComparing ? this.changeable.shift() : undefined
    if (isChange && old === undefined) return
    const key = old?.key ?? `${kind}-${++this.number}`
    const value = kind === 'deleted' ? undefined : `${kind} at ${target.id}`
    const condition = kind === 'swapped' && { ifValue: old?.value }
    const write: Write = { key, value, ...KINDS[kind], ...condition }
    const before = this.entries.get(key)?.allowed ?? [undefined]
    const after = kind === 'expiring' ? undefined : value
    this.entries.set(key, { allowed: [...before, after] })
    try {
      await target.write(write)
    } catch {
      this.counts.refused++
      return
    }
    const unconfirmed = write.acks === undefined ? { at: target, before } : undefined
    this.entries.set(key, { allowed: [after], unconfirmed })
    this.counts.acknowledged++
    this.kindsAt.get(target)?.add(kind)
    if (!isChange && after !== undefined) this.changeable.push({ key, value: after })
  }
}

function kindsFor({ takesConditions }: Target): Kind[] {
  const kinds = Object.keys(KINDS) as Kind[]
  return kinds.filter((kind) => takesConditions || !CONDITIONAL.includes(kind))
}

const describe = (value: Value) => (value === undefined ? 'lost' : `wrongly "${value}"`)
