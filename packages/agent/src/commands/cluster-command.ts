import { z } from 'zod'
import type { Visitor } from '../agent/visit.ts'
import { ApiClient, type Call } from '../client/api-client.ts'
import { timeoutFlag } from '../configuration/common-flags.ts'
import { defaulted, type Flags, wholeNumber } from '../configuration/flag.ts'
import { maxRows } from '../http/schemas/work.ts'

import type { Output } from '../output/output.ts'
import { type AnyCommand, type ClientInvocation, clientCommand } from './command.ts'
import { queryText } from './kv-key.ts'

export interface ClusterInvocation<Own extends Flags> extends ClientInvocation<Own> {
  /** Undefined if a running agent is asked. */
  readonly visitor: Visitor | undefined
}

type Specification<Own extends Flags> = Parameters<typeof clientCommand<Own>>[0]

export const limitFlags = {
  limit: defaulted('N', 'list at most this many', wholeNumber(1, maxRows), '1000'),
}

/** On loopback, an agent that runs answers at once. */
const probeMs = 2_000
const joinMs = 10_000
/** What the agent may need beyond its wait for the processes. */
const answerMs = 2_000

/**
 * A command that needs no agent. If none was named and none answers at the default address, it joins
 * the application's cluster for a moment, and asks the API of an agent in its own process.
 */
export function clusterCommand<Own extends Flags, Input = undefined>(
  specification: Omit<Specification<Own>, 'run'> & {
    /** Reads and checks what the user gave, before any cluster is joined for it. */
    readonly readInput?: (invocation: ClientInvocation<Own>) => Promise<Input>
    readonly run: (
      invocation: ClusterInvocation<Own>,
      input: Input,
    ) => ReturnType<Specification<Own>['run']>
  },
): AnyCommand {
  const { description = '', flags, readInput, run } = specification
  return clientCommand<Own>({
    ...specification,
    description: `${description} Without an agent, it joins the cluster for a moment, by the application's own variables.`,
    flags: { timeout: timeoutFlag('3s'), ...flags } as unknown as Own,
    run: async (invocation) => {
      const { resolved, surroundings, values } = invocation
      const { interrupted } = surroundings
      const input = (await readInput?.(invocation)) as Input
      const isNamed = resolved.origins.http.source !== 'default'
      if (isNamed || (await isAgent(values.http, interrupted))) {
        return await run({ ...invocation, visitor: undefined }, input)
      }
      const { visit } = await import('../agent/visit.ts')
      return await visit(surroundings, Math.max(joinMs, values.timeout), async (visitor) => {
        const client = new ApiClient({ ...visitor, timeout: values.timeout }, interrupted)
        return await run({ ...invocation, client, visitor }, input)
      })
    },
  })
}

/** The application itself may listen at the agent's default port, and must not get a write. */
async function isAgent(http: string, signal: AbortSignal): Promise<boolean> {
  const client = new ApiClient({ http, token: undefined, timeout: probeMs }, signal)
  const document = z.object({ info: z.object({ title: z.string().regex(/hearsay/i) }) })
  return await client.call({ path: '/openapi.json' }, document).then(
    () => true,
    () => false,
  )
}

/** Says on stderr what an answer lacks, so that stdout has only its rows. */
export function noteSilent(output: Output, silent: readonly string[], consequence: string): void {
  if (silent.length === 0) return
  output.narrate(
    `No answer from ${silent.join(', ')} (unreachable, blocked or older than 0.4): ${consequence}`,
  )
}

/** A call for which the agent asks the processes. `--timeout` is how long it waits for them. */
export function askPath(
  { values: { timeout } }: { readonly values: { readonly timeout: number } },
  path: string,
  query: Parameters<typeof queryText>[0] = {},
): Call {
  return {
    path: path + queryText({ ...query, timeout: `${timeout}ms` }),
    takesMs: timeout + answerMs,
  }
}
