import type { AgentConfiguration } from './agent-configuration.ts'

/** The placeholder token in the example Secret in `deploy/kubernetes/`. */
const PLACEHOLDER_TOKEN = 'replace-with-a-secret-text'

/**
 * Returns a warning if the token is still the example's placeholder. `--check` fails on it, but a
 * starting agent only logs it, because an existing deployment may be running with that token.
 */
export function placeholderProblem({ token }: AgentConfiguration): string | undefined {
  if (token !== PLACEHOLDER_TOKEN) return undefined
  return 'The token is the placeholder of the example secret, which anybody can look up; set HEARSAY_TOKEN to the output of `hearsay keygen`.'
}
