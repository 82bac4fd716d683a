import { ByteReader } from '@hearsay/memberlist/internal'
import { BYTES } from '../codec/values.ts'
import { Named } from '../common/named.ts'
import type { ClusterNode } from '../node/node.ts'
import { Counts, type Take, type Taken } from './counts.ts'
import { Limiter, type LimiterOptions, type LimiterRoad } from './limiter.ts'
import { countListed, listTakes, readTaken } from './lists.ts'

const HANDLER = 'hearsay:take'
/** How long to wait for the owner of a key. The caller's own client waits, too. */
const ANSWER_MS = 50
/** Takes in one question. Keeps it far below the size that a question may have. */
const MOST_TOGETHER = 1_000

interface Waiting {
  readonly take: Take
  readonly answered: (taken: Taken | undefined) => void
}

/** The limiters of this process, and the keys that it counts for everyone. */
export class Limiters {
  private readonly node: ClusterNode
  private readonly counts = new Counts()
  private readonly byName = new Named<Limiter>()
  private readonly road: LimiterRoad
  /** Questions that have no answer yet. */
  private underWay = 0
  /** Takes that go out when this turn of the event loop ends, by their owner. */
  private waiting = new Map<string, Waiting[]>()

  constructor(node: ClusterNode) {
    const { requests, view, clock } = node
    this.node = node
    const processes = (): number => Math.max(1, view.active.length)
    const now = (): number => clock.now()
    const count = (take: Take): Taken => this.counts.take(now(), take)
    requests.respond(HANDLER, ({ data }) => ({
      outcome: 'value',
      form: BYTES,
      data: countListed(data, count),
    }))
    const ask: LimiterRoad['ask'] = (take, answered) => {
      const member = view.owner(take.key)
      if (member === undefined || member === node.self.name) answered(count(take))
      else if (this.underWay + this.waiting.size === 0) this.ask(member, [{ take, answered }])
      else this.collect(member, { take, answered })
    }
    this.road = { count, ask, processes, now }
  }

  get(name: string, options: LimiterOptions): Limiter {
    const known = this.byName.get(name)
    if (known !== undefined) {
      known.change(options)
      return known
    }
    const limiter = new Limiter(name, options, this.road)
    this.byName.keep(name, limiter)
    return limiter
  }

  /** The busier a server is, the more takes share a question. */
  private collect(member: string, take: Waiting): void {
    if (this.waiting.size === 0) this.node.clock.defer(() => this.flush())
    const others = this.waiting.get(member)
    if (others === undefined) this.waiting.set(member, [take])
    else if (others.push(take) === MOST_TOGETHER) this.flush()
  }

  private flush(): void {
    const { waiting } = this
    this.waiting = new Map()
    for (const [member, takes] of waiting) this.ask(member, takes)
  }

  private ask(member: string, takes: readonly Waiting[]): void {
    const data = listTakes(takes)
    const question = { handler: HANDLER, key: undefined, timeoutMs: ANSWER_MS, form: BYTES, data }
    this.underWay++
    this.node.keepAlive.began()
    this.node.requests.send(member, question, (answer) => {
      this.underWay--
      this.node.keepAlive.finished()
      const told = answer.outcome === 'value' ? new ByteReader(answer.data) : undefined
      for (const { answered } of takes) answered(told && readTaken(told))
    })
  }
}
