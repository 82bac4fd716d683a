import { setImmediate as drain } from 'node:timers/promises'
import { Generator } from '@hearsay/virtual'
import { vi } from 'vitest'
import { systemClock } from '../../src/clock.ts'
import { MemberLinks } from '../../src/index.ts'
import { Events } from '../../src/shell/events/emitter.ts'
import { Messages } from '../../src/shell/messaging/messages.ts'
import { UnfinishedWork } from '../../src/shell/messaging/unfinished.ts'

export const MIB = 1024 * 1024
const BUSY_TURNS = 25
const buffer = Buffer.alloc(16 * MIB)

/**
 * Feeds a member's links with random messages, requests and replies, in an event loop of its own,
 * and records what the application sees. Most traffic is on one link. A second peer shows that links
 * do not affect each other.
 *
 * Each record has moments: `index` orders all of them, `step` counts the event loop's callbacks, and
 * `turn` its rounds of timers, reading and deferred tasks.
 */
export class RandomLink {
  readonly calls = []
  /** In the order of arrival. A request that times out or is aborted before its reply has none. */
  readonly replies = []
  readonly turns = []
  private readonly now = { index: 0, step: 0, turn: 0, ms: 0 }
  private readonly timers = new Set()
  private readonly deferred = []
  private readonly unanswered = new Set()
  private readonly sent = []

  constructor(seed, { isDeterministic = false } = {}) {
    this.random = new Generator(seed, 'link')
    this.usesAsk = this.chance(4)
    this.hasLargeData = this.chance(5)
    this.callCosts = this.pick([
      [0, 0, 3],
      [0, 3, 12, 40],
      [0, 40, 300],
    ])
    this.otherCosts = this.pick([[0], [0, 1, 6], [0, 20, 200]])
    vi.spyOn(systemClock, 'now').mockImplementation(() => this.now.ms)
    vi.spyOn(systemClock, 'defer').mockImplementation((task) => void this.deferred.push(task))
    vi.spyOn(systemClock, 'after').mockImplementation((delayMs, task) => {
      const timer = { dueMs: this.now.ms + delayMs, task }
      this.timers.add(timer)
      return () => this.timers.delete(timer)
    })
    this.open(new UnfinishedWork(isDeterministic ? { now: () => 0 } : systemClock))
  }

  async run() {
    const { now, calls } = this
    for (; now.turn < BUSY_TURNS || calls.some(({ started }) => !started); now.turn++) {
      if (now.turn > 5_000) throw new Error('The queue of callbacks is stuck.')
      const turn = { otherMs: this.pick(this.otherCosts) }
      now.ms += turn.otherMs
      turn.began = this.moment()
      const due = [...this.timers].filter(({ dueMs }) => dueMs <= now.ms)
      for (const timer of due.sort((a, b) => a.dueMs - b.dueMs))
        if (this.timers.delete(timer)) await this.step(timer.task)
      turn.timersRan = this.moment()
      if (now.turn < BUSY_TURNS) await this.step(() => this.act())
      if (now.turn < BUSY_TURNS) await this.step(() => this.read())
      for (const task of this.deferred.splice(0)) await this.step(task)
      turn.ended = this.moment()
      this.turns.push(turn)
    }
    for (const { cancelTimeout } of this.unanswered) cancelTimeout()
    for (const timer of [...this.timers]) if (this.timers.delete(timer)) timer.task()
    vi.restoreAllMocks()
    return { calls, replies: this.replies, turns: this.turns, timersLeft: this.timers.size }
  }

  private open(unfinished) {
    const events = new Events('us', unfinished, () => {})
    const byName = (name) => ({ name, state: 'alive', speaks: { links: {} } })
    const messages = new Messages({
      events,
      unfinished,
      engine: { version: 1 },
      snapshots: { byName },
    })
    this.links = new MemberLinks({
      local: { name: 'us' },
      member: () => undefined,
      internal: { unfinished, messages },
    })
    const { shared, handlers } = this.links
    shared.users = [handlers]
    shared.node = {
      present() {},
      respond() {},
      mayDeliver: () => true,
      request: (_, request) => this.carry(request),
    }
    const work = (data) => {
      const call = this.calls[data[0]]
      if (call.started) throw new Error('A call has started twice.')
      call.started = this.moment()
      this.now.ms += call.costMs
      return call.isAsync ? Promise.resolve() : undefined
    }
    const listener: (event) => unknown = ({ bytes }) => work(bytes)
    events.emitter.on('message', listener)
    this.links.handle('handle', work)
    this.links.answer('answer', (content) => void work(content.data) ?? content)
  }

  /** The application sends requests, and aborts some. */
  private act() {
    for (let count = this.random.below(4); count > 0; count--) {
      const timeoutMs = this.pick([60, 700, 100_000, 100_000, 100_000])
      const controller = !this.usesAsk && this.chance(3) ? new AbortController() : undefined
      const reply = { peer: this.peer(), timeoutMs, controller, sent: this.moment() }
      this.sent.push(reply)
      const call = this.usesAsk
        ? this.links.ask(reply.peer, 'get', { form: 1, data: Buffer.alloc(0) }, timeoutMs)
        : this.links.request(reply.peer, 'get', '', { timeoutMs, signal: controller?.signal })
      const resolved = (value) => Object.assign(reply, { value, resolved: this.moment() })
      call.then(resolved, () => {})
    }
    const reply = this.sent.at(-1 - this.random.below(12))
    if (reply?.controller === undefined || !this.chance(2)) return
    reply.aborted ??= this.moment()
    reply.controller.abort()
  }

  /** The link's side of a request. */
  private carry({ timeoutMs, settle }) {
    const end = (result) => {
      request.cancelTimeout()
      if (this.unanswered.delete(request) && result) settle(result)
    }
    const cancelTimeout = systemClock.after(timeoutMs, () => end({ outcome: 'late' }))
    const request = { reply: this.sent.at(-1), end, cancelTimeout }
    this.unanswered.add(request)
    return () => end()
  }

  /** Delivers the frames of one read from the sockets. */
  private read() {
    for (let count = this.random.below(7); count > 0; count--) {
      const isLarge = this.hasLargeData && this.chance(2)
      if (this.unanswered.size > 0 && this.chance(2)) {
        const { reply, end } = this.pick([...this.unanswered])
        const data = buffer.subarray(0, isLarge ? 15 * MIB : 1)
        this.replies.push(Object.assign(reply, { bytes: data.length, arrived: this.moment() }))
        end({ outcome: 'value', form: 1, data })
      } else if (this.chance(8)) this.receive(this.peer(), 'no such handler', 1)
      else this.call(isLarge && this.chance(4) ? 5 * MIB : 1)
    }
  }

  private call(bytes) {
    const handler = this.pick(['hearsay:message', 'handle', 'answer'])
    const call = {
      peer: this.peer(),
      isMessage: handler === 'hearsay:message',
      isAsync: this.chance(2),
      costMs: this.pick(this.callCosts),
      bytes,
      arrived: this.moment(),
    }
    buffer[0] = this.calls.push(call) - 1
    this.receive(call.peer, handler, bytes)
  }

  private receive(from, handler, bytes) {
    const { shared } = this.links
    shared.requested({ from, handler, form: 1, data: buffer.subarray(0, bytes) }, shared.node)
  }

  private async step(task) {
    this.now.step++
    task()
    await drain()
  }

  private moment() {
    this.now.index++
    return { ...this.now }
  }

  private peer() {
    return this.chance(6) ? 'other' : 'peer'
  }

  private chance(oneIn) {
    return this.random.below(oneIn) === 0
  }

  private pick(choices) {
    return choices[this.random.below(choices.length)]
  }
}
