import { RESERVED } from '../../common/checks.ts'
import { text, where } from '../../common/shapes.ts'
import { within } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import { attempt } from '../store/attempt.ts'
import type { LeaseStore } from '../store/lease-store.ts'

/** Asks a process to claim a trial key at its store. It is part of the wire. */
const TRIAL = `${RESERVED}store-trial`
const TRIAL_TTL_MS = 60_000
const ANSWER_MS = 8_000
const MAX_ASKED = 3
/** How long the first decision waits for the other's answer. It may be busy, or cut off. */
const PATIENCE_MS = 1_500
/** The check is repeated, because a name or a proxy can lead to another server from one day on. */
const REPEAT_MS = 20_000
const RETRY_MS = 5_000
const isTrialKey = where(text, ({ length }) => length <= 100)

/** A process whose store has the same record as ours, and decides if the two differ. */
export interface Reference {
  readonly name: string
  /** Version 0.3 answers no trials. */
  readonly answersTrials: boolean
}

/** Whether this process sees the writes of a member that answers no trials. */
export type WriteCheck = (member: string) => Promise<boolean>

interface Parts {
  readonly node: ClusterNode
  readonly leases: LeaseStore
  readonly seesWritesOf: WriteCheck
  /** In the order in which they are tried. */
  references(): readonly Reference[]
  found(isCopy: boolean): void
}

/**
 * Finds out whether this process sees the writes of another. A restored snapshot or a branch has the
 * record of its original, and so does a promoted standby. Only a new write tells them apart: both
 * processes claim one new key, and if both win, they have two stores.
 */
export class CopyCheck {
  private readonly parts: Parts
  private readonly node: ClusterNode
  /** The instance that was compared last, and when that has to be repeated. */
  private due: { readonly instance: string | undefined; readonly at: number } | undefined
  private running: Promise<void> | undefined
  /** Settles when the running check need not be waited for any longer. */
  private awaited: Promise<unknown> | undefined
  private hasAsked = false
  private hasWatched = false
  private trials = 0
  /** Counts the restarts, so that a check from before one has no effect. */
  private generation = 0

  constructor(parts: Parts) {
    const { node } = parts
    this.parts = parts
    this.node = node
    node.requests.handle(TRIAL, isTrialKey, (key) => this.claim(key))
  }

  /** Starts a check if one is due. */
  update(): void {
    const { due, node } = this
    if (this.running !== undefined) return
    const [first] = this.parts.references()
    if (first === undefined) return
    const isSame = due !== undefined && due.instance === node.state.instanceOf(first.name)
    if (!isSame || node.clock.now() >= due.at) this.start()
  }

  /** Forgets what was found about the former server. The next decisions wait for a new check. */
  restart(): void {
    this.generation++
    this.due = this.running = undefined
    this.hasAsked = this.hasWatched = false
  }

  /** Holds up the first decisions beside other processes. It rejects if they have to be retried. */
  async settled(): Promise<void> {
    const [first] = this.parts.references()
    if (first === undefined || (first.answersTrials ? this.hasAsked : this.hasWatched)) return
    if (this.running === undefined) this.start()
    if (first.answersTrials) await this.awaited
    else throw new Error(`This process is checking that it shares its store with ${first.name}.`)
  }

  private start(): void {
    const { node, parts, generation } = this
    const references = parts.references()
    const instance = node.state.instanceOf(references[0].name)
    const check = async (): Promise<number> => {
      const { answersTrials } = references[0]
      const isShared = await (answersTrials
        ? this.holdTrial()
        : parts.seesWritesOf(references[0].name))
      if (generation !== this.generation) return 0
      if (parts.references()[0]?.name !== references[0].name) return 0
      this.hasWatched ||= !answersTrials
      parts.found(!isShared)
      if (!isShared) return RETRY_MS
      return answersTrials ? REPEAT_MS : Number.POSITIVE_INFINITY
    }
    this.running = check()
      .catch(() => RETRY_MS)
      .then((delayMs) => {
        if (generation !== this.generation) return
        this.due = { instance, at: node.clock.now() + delayMs }
        this.running = undefined
      })
  }

  private async holdTrial(): Promise<boolean> {
    const { clock, instanceId } = this.node
    const { generation } = this
    const key = `${instanceId}-${++this.trials}`
    const beganAt = clock.now()
    const written = this.claim(key)
    this.awaited = written.then(async () => {
      await within(clock, PATIENCE_MS, this.running ?? Promise.resolve())
      if (generation === this.generation) this.hasAsked = true
    })
    this.awaited.catch(() => undefined)
    await written
    if (!(await this.isWonByOther(key))) return true
    // A failover may have lost our claim. Then the other's claim refuses it now.
    if (!(await this.claim(key))) return true
    if (clock.now() - beganAt < TRIAL_TTL_MS / 2) return false
    throw new Error('The claims may have expired.')
  }

  /** The first may be unable to reach the store, so the next is asked if it fails. */
  private async isWonByOther(key: string): Promise<boolean> {
    for (const { name } of this.parts.references().slice(0, MAX_ASKED)) {
      const asking = this.node.requests.request(name, TRIAL, key, { timeoutMs: ANSWER_MS })
      const answer = await asking.catch(() => undefined)
      if (typeof answer === 'boolean') return answer
    }
    throw new Error('Nobody could claim the key.')
  }

  private claim(key: string): Promise<boolean> {
    const { clock, instanceId: holder } = this.node
    const request = { name: `${TRIAL}:${key}`, holder, ttlMs: TRIAL_TTL_MS, ageMs: 0 }
    return attempt(clock, (signal) => this.parts.leases.claim(request, signal))
  }
}
