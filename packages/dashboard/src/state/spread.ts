import { signal } from '@preact/signals'
import { ApiProblem } from '../api/problem.ts'
import type { AgentEvent, Spread } from '../api/types.ts'
import { isSpread, newerSpread } from '../logic/spread.ts'
import { client } from './session.ts'

/** The maximum number of writes for which we remember which members have received them. */
const maxSpreads = 20
/**
 * How long to poll which members have received a write. Members that do not have it by then are
 * shown as missing.
 */
const followMs = 30_000
const askEveryMs = 250

/** Which members have received each traced write, by the write's version, newest last. */
export const spreads = signal<ReadonlyMap<string, Spread>>(new Map())

export function followSpread(events: readonly AgentEvent[]): void {
  for (const event of events) {
    if (event.event === 'spread' && isSpread(event)) remember(event)
  }
}

function remember(more: Spread): void {
  const next = new Map(spreads.value)
  const known = next.get(more.version)
  next.set(more.version, known === undefined ? more : newerSpread(known, more))
  for (const version of [...next.keys()].slice(0, -maxSpreads)) next.delete(version)
  spreads.value = next
}

/**
 * Polls which members have received a write. The event stream also reports that, but may be late.
 */
export async function followWrite(version: string): Promise<void> {
  const end = Date.now() + followMs
  const path = `v1/spread?version=${encodeURIComponent(version)}`
  while (Date.now() < end) {
    try {
      const answer = await client.json<Spread>(path)
      remember(answer)
      if (answer.missing.length === 0) return
    } catch (error) {
      if (!(error instanceof ApiProblem) || error.status !== 404) return
    }
    await new Promise((resolve) => setTimeout(resolve, askEveryMs))
  }
}
