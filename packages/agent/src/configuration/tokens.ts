import { usageFailure } from '../failure.ts'
import type { agentFlags } from './agent-flags.ts'
import type { Resolved } from './resolve.ts'

type ResolvedFlags = Resolved<typeof agentFlags>

const names = ['token', 'readToken', 'metricsToken'] as const
/** The tokens in `deploy/kubernetes/secret.yaml.example` begin with this text. */
const EXAMPLE_TOKEN = 'replace-with-a-secret-text'

export function hasAnyToken({ values }: ResolvedFlags): boolean {
  return names.some((name) => values[name] !== undefined)
}

/**
 * Refuses a token that is public, or that gives its holder more rights than its name says.
 * @throws CommandFailure with exit code 2
 */
export function checkTokens({ values, origins, texts }: ResolvedFlags): void {
  const hint = 'Set it to the output of `hearsay keygen`.'
  for (const name of names) {
    const token = values[name]
    if (token === undefined) continue
    const { label } = origins[name]
    if (token.startsWith(EXAMPLE_TOKEN)) {
      const text = `${label} is the placeholder of the example secret, which anybody can look up.`
      throw usageFailure(text, hint)
    }
    if (name === 'token') continue
    const stronger = names.slice(0, names.indexOf(name)).find((each) => values[each] === token)
    const same = stronger ?? (texts['key']?.includes(token) ? 'key' : undefined)
    if (same !== undefined) {
      const text = `${label} has the same value as ${origins[same].label}, so it would not limit its holder.`
      throw usageFailure(text, hint)
    }
  }
}

export function tokenWarnings(resolved: ResolvedFlags): string[] {
  if (resolved.values.token !== undefined || !hasAnyToken(resolved)) return []
  const allowed = resolved.values.readToken === undefined ? 'get its metrics' : 'read'
  return [
    `This agent has a limited token but no HEARSAY_TOKEN, so clients of its HTTP API can only ${allowed}.`,
  ]
}
