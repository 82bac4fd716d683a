import { HttpProblem } from '../../contract/problem.ts'
import type { Peers } from './links.ts'

/** The `Peers` of an agent with `--no-links`, which can neither send nor receive requests. */
export const noPeers: Peers = {
  names: [],
  ask: () => Promise.resolve(undefined),
  answer: () => undefined,
}

/**
 * Returns `part`, a service that exists only if the agent has links (direct TCP connections to
 * other members).
 * @throws HttpProblem if it is missing because the agent runs with `--no-links`
 */
export function requireLinks<Part>(part: Part | undefined): Part {
  if (part !== undefined) return part
  throw new HttpProblem('ERR_CONFIG', 'This agent has no topics or requests (--no-links).', {
    status: 409,
    hint: 'Use an agent that runs without --no-links.',
  })
}
