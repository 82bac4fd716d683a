import { checkOptionsOf } from '../common/checks.ts'
import { HearsayError } from '../common/errors.ts'
import { sleep, within } from '../common/timing.ts'
import type { ClusterNode } from '../node/node.ts'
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

type Message =
  | { readonly lend: Wish }
  | { readonly back: { readonly key: string; readonly id: string } }
  | { readonly taken: Taken; readonly told: readonly string[] }

/** The claims of this process, and the notes on all claims if it is a keeper. */
export class Claims {
  private readonly cluster: ClusterNode
  private readonly keeper: Keeper
  private readonly effects: ClaimingEffects
  /** Taken keys that keepers have not confirmed yet. */
  private readonly telling = new Set<Promise<void>>()
  private calls = 0
  private warnAgainAt = 0
  private isOver = false

  constructor(cluster: ClusterNode) {
    this.cluster = cluster
    this.keeper = new Keeper((member, taken, told) => {
      this.tell(member, taken, [...told, cluster.self.name])
    })
    this.effects = {
      self: () => cluster.self.name,
      now: () => this.cluster.clock.now(),
      view: () => this.view,
      giveBack: (member, key, id) => {
        void this.ask(member, { back: { key, id } }, ANSWER_MS)
      },
      take: (...given) => {
        this.tell(...given)
      },
    }
    cluster.view.changes.add(() => {
      const others = keepersIn(this.view).filter((member) => member !== cluster.self.name)
      this.keeper.setOthers(this.cluster.clock.now(), others)
    })
  }

  /** From now on this member may be a keeper. An agent is none: it would count for the minimum. */
  start(): void {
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
    if (this.cluster.phase === 'leaving') return false
    const id = `${this.cluster.self.name} ${this.cluster.instanceId} ${++this.calls}`
    const outcome = await this.run(claiming({ key, id, ttlMs }, this.effects))
    const problem = problems[outcome]
    if (problem !== undefined) this.warn(`"${key}" ${problem}`)
    return outcome === 'ours' || outcome === 'ours-alone'
  }

  private get view(): { order: string[]; minimum: number } {
    const { view, membership, self, minimum } = this.cluster
    const staying = view.active.filter(({ isLeaving }) => !isLeaving)
    const all = [...staying, self, ...membership.peers.filter(({ isStuck }) => !isStuck)]
    return { order: [...new Set(all.map(({ name }) => name))], minimum }
  }

  private warn(text: string): void {
    if (this.cluster.clock.now() < this.warnAgainAt) return
    this.warnAgainAt = this.cluster.clock.now() + WARN_EVERY_MS
    this.cluster.logger.warn(text)
  }

  /** Resolves when the keepers have confirmed everything, or after so long. */
  async handOver(withinMs: number): Promise<void> {
    // The new keepers are determined at the end of this turn.
    await sleep(this.cluster.clock, 1)
    await within(this.cluster.clock, withinMs, Promise.all(this.telling))
  }

  /** Gives up on keepers that have not confirmed by now. */
  stop(): void {
    this.isOver = true
  }

  private async run(steps: Generator<Step, Outcome, Answer | undefined>): Promise<Outcome> {
    let next = steps.next()
    while (next.done !== true) {
      const step = next.value
      if (step.type === 'wait') next = steps.next(void (await sleep(this.cluster.clock, step.ms)))
      else {
        const answer = await this.ask(step.member, { lend: step.wish }, step.withinMs)
        next = steps.next(answer as Answer | undefined)
      }
    }
    // The messages must be on their way before the work begins, because it may block this thread.
    await new Promise<void>((resolve) => this.cluster.clock.defer(resolve))
    return next.value
  }

  private heard(message: Message): Answer | true {
    const now = this.cluster.clock.now()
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
    const since = this.cluster.clock.now()
    for (let first = 0; first < taken.length; first += KEYS_TOLD) {
      const some = taken.slice(first, first + KEYS_TOLD)
      while (!this.isOver && this.view.order.includes(member)) {
        const late = this.cluster.clock.now() - since
        const left = some.map(([key, leftMs]) => [key, leftMs - late] as const)
        const answer = await this.ask(member, { taken: left, told }, ANSWER_MS)
        if (answer !== undefined) break
        await sleep(this.cluster.clock, AGAIN_MS)
      }
    }
  }

  /** Undefined if there was no answer in time, or if the connection broke. */
  private async ask(member: string, message: Message, timeoutMs: number): Promise<unknown> {
    if (member === this.cluster.self.name) return this.heard(message)
    try {
      return await this.cluster.requests.request(member, HANDLER, message, { timeoutMs })
    } catch (error) {
      const isOther = error instanceof HearsayError && error.code === 'ERR_NO_HANDLER'
      return isOther ? KEEPS_NONE : undefined
    }
  }
}
