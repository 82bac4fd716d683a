import { EventEmitter, on } from 'node:events'

/** Events of one member in order: those that there were, and a way to wait for those to come. */
export class EventLog {
  /** Each with `at`, milliseconds of this process's monotonic clock. Bounded by the test's length. */
  events = []
  private changes = new EventEmitter()
  private owner

  constructor(owner) {
    this.owner = owner
  }

  push(event) {
    event.at = performance.now()
    this.events.push(event)
    this.changes.emit('event', event)
  }

  onEvent(listener) {
    this.changes.on('event', listener)
  }

  /** The first event that the predicate takes, from the index `from` on. */
  async waitFor(what, predicate, timeoutMs = 10_000, from = 0) {
    const known = this.find(predicate, from)
    if (known !== undefined) return known
    const signal = AbortSignal.timeout(Math.ceil(timeoutMs))
    try {
      for await (const [event] of on(this.changes, 'event', { signal })) {
        if (predicate(event)) return event
      }
    } catch (error) {
      if (!signal.aborted) throw error
      throw new Error(`${this.owner}: no ${what} within ${Math.round(timeoutMs)} ms`)
    }
  }

  find(predicate, from = 0) {
    for (let index = from; index < this.events.length; index++) {
      if (predicate(this.events[index])) return this.events[index]
    }
    return undefined
  }

  filter(predicate, from = 0) {
    return this.events.slice(from).filter(predicate)
  }

  tail(count = 25) {
    return this.events
      .slice(-count)
      .map((event) => `  ${shown(event)}`)
      .join('\n')
  }
}

const SHOWN_CHARACTERS = 400

function shown({ at, type, ...rest }) {
  const plain = (_key, value) => {
    if (value instanceof Uint8Array) return `${value.length} bytes`
    return value?.type === 'Buffer' ? `${value.data.length} bytes` : value
  }
  return `${at.toFixed(0)} ${type} ${JSON.stringify(rest, plain).slice(0, SHOWN_CHARACTERS)}`
}
