import { HttpProblem } from '../../contract/problem.ts'
import type { Peers } from './links.ts'

/** With `--no-links` there is nobody to ask, and no request arrives. */
export const noPeers: Peers = {
  names: [],
  ask: () => Promise.resolve(undefined),
  answer: () => undefined,
}

/** @throws HttpProblem if the agent runs with `--no-links` */
export function requireLinks<Part>(part: Part | undefined): Part {
  if (part !== undefined) return part
  throw new HttpProblem('ERR_CONFIG', 'This agent has no topics or requests (--no-links).', {
    status: 409,
    hint: 'Use an agent that runs without --no-links.',
  })
}
