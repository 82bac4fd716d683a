import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { httpLimits } from '../../contract/limits.ts'
import { ApiClient } from '../client/api-client.ts'
import type { ChildAgent } from './child-agent.ts'

/** A demo key, with the agent that wrote it and the time until each other agent could read it. */
export interface SharedKey {
  readonly key: string
  readonly value: string
  readonly writtenOn: string
  readonly readOn: readonly { readonly name: string; readonly afterMs: number }[]
}

/**
 * The request timeout. It is long, because an agent that has just started may delay requests until
 * it has copied the keys.
 */
const timeoutMs = httpLimits.firstCopyMs + 3_000
const pollMs = 2
const values = { greeting: 'hello', 'fruit/apple': 'red', 'fruit/pear': 'green' }

export function clientOf(agent: ChildAgent | undefined, signal: AbortSignal): ApiClient {
  const options = { http: `http://${agent?.ready?.http}`, token: undefined, timeout: timeoutMs }
  return new ApiClient(options, signal)
}

/**
 * Writes a few keys through the first agent's HTTP API, and polls the other agents until they
 * return them. Rejects if a key does not reach an agent in time.
 */
export async function shareKeys(
  [first, ...others]: readonly ChildAgent[],
  interrupted: AbortSignal,
): Promise<SharedKey[]> {
  const shown: SharedKey[] = []
  for (const [key, value] of Object.entries(values)) {
    const signal = AbortSignal.any([interrupted, AbortSignal.timeout(timeoutMs)])
    const ask = async (agent: ChildAgent | undefined, path: string) =>
      text(await clientOf(agent, signal).open({ path }))
    const began = performance.now()
    await ask(first, `/add?key=${key}&val=${value}`)
    const reads = others.map(async (other) => {
      while ((await ask(other, `/get?key=${key}`)) !== value)
        await sleep(pollMs, undefined, { signal })
      return { name: other.name, afterMs: performance.now() - began }
    })
    shown.push({ key, value, writtenOn: first?.name ?? '', readOn: await Promise.all(reads) })
  }
  return shown
}

export function sharedLine({ key, value, writtenOn, readOn }: SharedKey): string {
  const read = readOn.map(({ name, afterMs }) => `${name} after ${Math.ceil(afterMs)} ms`)
  const where = read.length === 0 ? '' : `, read by ${read.join(', ')}`
  return `${key} = ${value} by ${writtenOn}${where}`
}
