import { shellQuote } from '@hearsay/input'

/**
 * The variable in which `hearsay cluster` gives its agents the command that starts one more of them.
 * It is no setting, so it lacks their prefix.
 */
export const demoCommandVariable = '_HEARSAY_DEMO_COMMAND'

interface DemoAgent {
  readonly name: string
  readonly gossip: string
  readonly http: string
}

/**
 * Returns the command that starts an agent of the demo again, at its old addresses.
 * @param join the gossip address of an agent that still runs
 */
export function demoRestart(
  command: string,
  { name, gossip, http }: DemoAgent,
  join: string,
): string {
  const words = ['--name', name, '--bind', gossip, '--http', http, '--join', join]
  return [command, ...words.map(shellQuote)].join(' ')
}
