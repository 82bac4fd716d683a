import type { StoreMode } from '../../../configuration/agent-configuration.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import type { Route } from '../routing/route.ts'

/** Makes the routes of the key/value store refuse the requests that this agent cannot serve. */
export function inStoreMode(mode: StoreMode, routes: readonly Route[]): Route[] {
  return routes.map((route) => {
    if (mode === 'none') return { ...route, run: refuseWithoutStore }
    return mode === 'read-only' && route.access === 'write' ? { ...route, run: refuseWrite } : route
  })
}

function refuseWithoutStore(): never {
  const text = 'This agent has no key/value store (--kv none or --no-links).'
  throw new HttpProblem('ERR_NO_STORE', text)
}

function refuseWrite(): never {
  const text =
    'This agent takes no writes, because it has neither --data-dir nor --in-memory. Nothing was changed.'
  const hint =
    'Start it with --data-dir DIR to keep the keys on disk, or with --in-memory (HEARSAY_IN_MEMORY=true) if they may be lost.'
  throw new HttpProblem('ERR_KV_UNSUPPORTED', text, { hint })
}
