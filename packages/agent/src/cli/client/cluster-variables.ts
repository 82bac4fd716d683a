import { cleanEnvironment, isEmptyList } from '@hearsay/input'
import type { ProcessIo } from '../../output/streams.ts'

export const clusterVariables = [
  'HEARSAY_LABEL',
  'HEARSAY_KEY',
  'HEARSAY_JOIN',
  'HEARSAY_COORDINATOR',
] as const

/** A variable that says which cluster a process belongs to. */
export type ClusterVariable = (typeof clusterVariables)[number]
export type ClusterVariables = ReadonlyMap<ClusterVariable, string>

/**
 * Reads the environment variables that select a cluster. A `HEARSAY_JOIN` without any address
 * counts as unset.
 * @param except a variable to leave out
 */
export function clusterVariablesOf(
  environment: ProcessIo['environment'],
  except?: ClusterVariable,
): ClusterVariables {
  const cleaned = cleanEnvironment(environment)
  return new Map(
    clusterVariables.flatMap((name) => {
      const text = cleaned[name]
      const namesNobody = name === 'HEARSAY_JOIN' && isEmptyList(text ?? '')
      return text === undefined || name === except || namesNobody ? [] : [[name, text] as const]
    }),
  )
}
