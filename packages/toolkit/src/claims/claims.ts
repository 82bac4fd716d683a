import { randomBytes } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { checkOptionsOf } from '../common/checks.ts'
import { HearsayError } from '../common/errors.ts'
import type { Logger } from '../config/settings.ts'
import type { Requests } from '../node/requests.ts'
import type { Roster } from '../roster.ts'
import { type ClaimingEffects, claiming, keepersIn, type Outcome, type Step } from './claiming.ts'
import { type Answer, Keeper, MAX_NOTES, type Taken, type Wish } from './keeper.ts'

const HANDLER = 'hearsay:claim'
/** Keys in one message. */
const KEYS_TOLD = 1_000
/** How long to wait before telling a keeper again that did not confirm. */
const AGAIN_MS = 50
const ANSWER_MS = 1_000
const WARN_EVERY_MS = 60_000

const OPEN_PORT =
  'If that goes on, see that the TCP port for links is open between your processes (8946, unless it was taken or set).'
const problems: Partial<Record<Outcome, string>> = {
  full: `could not be claimed, since ${MAX_NOTES} claims are noted already. Give them a shorter \`ttlMs\`.`,
  'ours-alone': `was claimed by this process alone, since the others do not answer. ${OPEN_PORT}`,
  'cut-off': `could not be claimed, since other processes do not answer. ${OPEN_PORT}`,
}
const KEEPS_NONE: Answer = { type: 'keeps-none' }

export interface ClaimOptions {
  /** How long the key stays taken, from the call that gets it. */
  readonly ttlMs: number
}

export interface ClaimsCluster {
  readonly requests: Requests
  readonly roster: Roster
  /** Name of this process. */
  readonly self: () => string
  readonly logger: Logger
}

type Message =
  | { readonly lend: Wish }
  | { readonly back: { readonly key: string; readonly id: string } }
  | { readonly taken: Taken; readonly told: readonly string[] }

/** The claims of this process, and the notes on all claims if it is a keeper. */
export class Claims {
  private readonly cluster: ClaimsCluster
  private readonly keeper: Keeper
  private readonly effects: ClaimingEffects
  /** Taken keys that keepers have not confirmed yet. */
  private readonly telling = new Set<Promise<void>>()
  /** Unique for this run, so that another process of the same name is not mistaken for it. */
  private readonly life = randomBytes(6).toString('hex')
  private calls = 0
  private warnAgainAt = 0
  private isOver = false

  constructor(cluster: ClaimsCluster) {
    this.cluster = cluster
    this.keeper = new Keeper((member, taken, told) => {
      this.tell(member, taken, [...told, cluster.self()])
    })
    this.effects = {
      self: cluster.self,
      now: () => performance.now(),
      view: () => cluster.roster,
      giveBack: (member, key, id) => {
        void this.ask(member, { back: { key, id } }, ANSWER_MS)
      },
      take: (...given) => {
        this.tell(...given)
      },
    }
    cluster.roster.on('change', () => {
      const others = keepersIn(cluster.roster).filter((member) => member !== cluster.self())
      this.keeper.setOthers(performance.now(), others)
    })
  }

  /** From now on this member may be a keeper. An agent is none: it would count for the minimum. */
  keep(): void {
    this.cluster.requests.handle(HANDLER, (message: Message) => this.heard(message))
  }

  /** @throws HearsayError ERR_CONFIG */
  async claim(key: string, options: ClaimOptions): Promise<boolean> {
    const { ttlMs } = { ...options }
    checkOptionsOf('claim', { ...options }, 'ttlMs')
    if (!(ttlMs > 0 && ttlMs < Number.POSITIVE_INFINITY)) {
      throw new HearsayError(
        'ERR_CONFIG',
        `A claim needs { ttlMs: 60_000 } or another number above 0, not: ${ttlMs}`,
      )
    }
    // A process that is about to end leaves the work to the others.
    if (this.cluster.roster.isRetired) return false
    const id = `${this.cluster.self()} ${this.life} ${++this.calls}`
    const outcome = await this.run(claiming({ key, id, ttlMs }, this.effects))
    const problem = problems[outcome]
    if (problem !== undefined) this.warn(`"${key}" ${problem}`)
    return outcome === 'ours' || outcome === 'ours-alone'
  }

  private warn(text: string): void {
    if (performance.now() < this.warnAgainAt) return
    this.warnAgainAt = performance.now() + WARN_EVERY_MS
    this.cluster.logger.warn(text)
  }

  /** Resolves when the keepers have confirmed everything, or after so long. */
  async settled(withinMs: number): Promise<void> {
    // The new keepers are determined at the end of this turn.
    await new Promise((resolve) => setImmediate(() => setImmediate(resolve)))
    const late = wait(withinMs, undefined, { ref: false })
    await Promise.race([Promise.all(this.telling), late])
  }

  /** Gives up on keepers that have not confirmed by now. */
  end(): void {
    this.isOver = true
  }

  private async run(steps: Generator<Step, Outcome, Answer | undefined>): Promise<Outcome> {
    let next = steps.next()
    while (next.done !== true) {
      const step = next.value
      if (step.type === 'wait') next = steps.next(void (await wait(step.ms)))
      else {
        const answer = await this.ask(step.member, { lend: step.wish }, step.withinMs)
        next = steps.next(answer as Answer | undefined)
      }
    }
    // The messages must be on their way before the work begins, because it may block this thread.
    await new Promise((resolve) => setImmediate(resolve))
    return next.value
  }

  private heard(message: Message): Answer | true {
    const now = performance.now()
    if ('lend' in message) return this.keeper.lend(now, message.lend)
    if ('back' in message) this.keeper.giveBack(message.back.key, message.back.id)
    else this.keeper.take(now, message.taken, message.told)
    return true
  }

  private tell(member: string, taken: Taken, told: readonly string[]): void {
    const telling = this.tellAll(member, taken, told).finally(() => this.telling.delete(telling))
    this.telling.add(telling)
  }

  private async tellAll(member: string, taken: Taken, told: readonly string[]): Promise<void> {
    const since = performance.now()
    for (let first = 0; first < taken.length; first += KEYS_TOLD) {
      const some = taken.slice(first, first + KEYS_TOLD)
      while (!this.isOver && this.cluster.roster.order.includes(member)) {
        const late = performance.now() - since
        const left = some.map(([key, leftMs]) => [key, leftMs - late] as const)
        const answer = await this.ask(member, { taken: left, told }, ANSWER_MS)
        if (answer !== undefined) break
        await wait(AGAIN_MS)
      }
    }
  }

  /** Undefined if there was no answer in time, or if the connection broke. */
  private async ask(member: string, message: Message, timeoutMs: number): Promise<unknown> {
    if (member === this.cluster.self()) return this.heard(message)
    const question = { target: () => member, key: undefined, name: HANDLER, data: message }
    try {
      return await this.cluster.requests.ask(question, { timeoutMs })
    } catch (error) {
      const isOther = error instanceof HearsayError && error.code === 'ERR_NO_HANDLER'
      return isOther ? KEEPS_NONE : undefined
    }
  }
}
