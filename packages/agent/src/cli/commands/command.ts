import { clientFlags } from '../../configuration/common-flags.ts'
import type { Flags, Values } from '../../configuration/flag.ts'
import type { Resolved } from '../../configuration/resolve.ts'
import { CommandFailure, type ExitCode, exitCodes } from '../../failure.ts'
import type { Output } from '../../output/output.ts'
import type { Surroundings } from '../../output/streams.ts'
import type { AgentIdentity } from '../client/agent-identity.ts'
import { ApiClient } from '../client/api-client.ts'
import { type ClusterVariable, clusterVariablesOf } from '../client/cluster-variables.ts'

interface Operand {
  /** `<name>`, `[message]` or `<address...>`. */
  readonly form: string
  readonly meaning: string
}

interface CommandSpecification<F extends Flags, Given = Invocation<F>> {
  readonly description?: string
  readonly operands?: readonly Operand[]
  readonly flags: F
  /** At least two, each a command line that works, with what it does. */
  readonly examples: readonly (readonly [line: string, meaning: string])[]
  /** Whether it writes as things happen. Default: it writes one answer. */
  readonly streams?: (values: Values<F>) => boolean
  readonly run: (invocation: Given) => Promise<ExitCode | undefined> | ExitCode | undefined
}

export interface Invocation<F extends Flags> {
  readonly resolved: Resolved<F>
  readonly values: Values<F>
  readonly operands: readonly string[]
  readonly surroundings: Surroundings
  readonly output: Output
}

/** A command with its types forgotten, as the program keeps it. */
export type AnyCommand = CommandSpecification<Flags>
export interface NamedCommand extends AnyCommand {
  /** `members`, or `keys add` for a command within another. */
  readonly name: string
  readonly summary: string
}

export function command<F extends Flags>(specification: CommandSpecification<F>): AnyCommand {
  return specification as unknown as AnyCommand
}

export type ClientFlags<Own extends Flags> = Own & typeof clientFlags
export interface ClientInvocation<Own extends Flags> extends Invocation<ClientFlags<Own>> {
  readonly client: ApiClient
}

export interface ClientSpecification<Own extends Flags>
  extends Omit<CommandSpecification<ClientFlags<Own>, ClientInvocation<Own>>, 'flags'> {
  readonly flags?: Own
  /** A variable that the agent need not match, because this command is how it comes to match. */
  readonly changes?: ClusterVariable
  /** The command calls `introduceAgent` itself, if that cannot spoil its output. */
  readonly introducesAgent?: boolean
}

const incompleteWarning =
  'Warning: this agent has not copied the keys of the others yet, so some may be missing or out of date.'

/** On loopback, an agent that runs answers at once. */
export const probeMs = 2_000

/**
 * A command that asks a running agent. It has the flags for that, and its own. An agent that was not
 * named may belong to another application on this machine, so it must match the variables.
 */
export function clientCommand<Own extends Flags>(
  specification: ClientSpecification<Own>,
): AnyCommand {
  const { changes, flags, introducesAgent, run, ...others } = specification
  return command<ClientFlags<Own>>({
    ...others,
    flags: { ...clientFlags, ...flags } as ClientFlags<Own>,
    run: async (invocation) => {
      const { resolved, surroundings, values } = invocation
      const client = new ApiClient(values, surroundings.interrupted)
      client.onIncomplete = () => invocation.output.narrate(incompleteWarning)
      const variables = clusterVariablesOf(surroundings.environment, changes)
      if (resolved.origins.http.source === 'default' && variables.size > 0) {
        const mismatch = await (await identify(client)).mismatch(variables)
        if (mismatch !== undefined) throw otherCluster(values.http, mismatch)
      }
      if (introducesAgent !== true) await introduceAgent(invocation)
      return await run({ ...invocation, client })
    },
  })
}

/** Tells a person which cluster answers. A cluster without a label has no name to tell. */
export async function introduceAgent({
  output,
  surroundings,
  values,
}: Invocation<typeof clientFlags>): Promise<void> {
  if (output.format !== 'table') return
  const timeout = Math.min(values.timeout, probeMs)
  const client = new ApiClient({ ...values, timeout }, surroundings.interrupted)
  // If the agent does not answer, the command's own call says so.
  const agent = await identify(client).catch(() => undefined)
  if (agent?.label === undefined) return
  output.narrate(`Cluster "${agent.label}", through the agent ${agent.name} at ${values.http}.`)
}

/** Loaded on demand, because zod takes longer to load than all the rest of `kv get`. */
async function identify(client: ApiClient): Promise<AgentIdentity> {
  return await (await import('../client/agent-identity.ts')).AgentIdentity.read(client)
}

function otherCluster(http: string, mismatch: string): CommandFailure {
  return new CommandFailure(
    exitCodes.unreachable,
    'ERR_UNREACHABLE',
    `The agent at ${http} belongs to another cluster: ${mismatch}. Nothing was changed.`,
    'Name the agent that you mean with --http. A named agent is asked whatever the variables say.',
  )
}
