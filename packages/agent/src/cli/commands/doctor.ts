import { timeoutFlag } from '../../configuration/common-flags.ts'
import { type ViewJson, viewSchema } from '../../contract/diagnosis-schemas.ts'
import { type OwnersJson, ownersSchema } from '../../contract/topic-schemas.ts'
import { overviewSchema } from '../../contract/work-schemas.ts'
import { exitCodes } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import type { ApiClient } from '../client/api-client.ts'
import { noVerdictLine, verdictLines } from '../views/verdict-lines.ts'
import { clusterCommand } from './cluster-command.ts'
import { withClientFlags } from './suggested-commands.ts'

export const doctor = clusterCommand({
  description:
    'Asks all members whom they see and what is stuck, tries to connect to those that are lost, and explains each problem with what to do next. Also lists where each singleton runs. Exits with 0 if nothing is wrong, 1 if something is, 3 if nobody answers.',
  // An agent that hangs is what one looks for: no long wait.
  flags: { timeout: timeoutFlag('8s') },
  examples: [
    ['hearsay doctor', 'what the agent at 127.0.0.1:4001 finds out'],
    ['hearsay doctor -o ndjson | jq -r .text', 'the verdicts alone, one a line'],
  ],
  run: async (invocation) => {
    const { client, output, resolved, values, visitor } = invocation
    // A busy member that dials us through a firewall takes our link only once its own dial has ended.
    // Waiting that long by default would delay every report on a frozen member.
    const hasTimeout = resolved.origins.timeout.source !== 'default'
    await visitor?.connected(hasTimeout ? values.timeout : undefined)
    const whole = await client.call({ path: '/v1/view' }, viewSchema.loose())
    const view =
      visitor === undefined
        ? withClientFlags(whole, invocation)
        : withoutVisitor(whole, visitor.name)
    if (output.format !== 'table') output.list(view.verdicts, [], () => [])
    else if (view.verdicts.length === 0) output.line(noVerdictLine(view))
    else {
      const now = Date.now()
      const blocks = view.verdicts.map((verdict) => verdictLines(verdict, now, output.paint))
      output.lines(blocks.flatMap((lines, index) => (index === 0 ? lines : ['', ...lines])))
      // People paste this output into tickets, so it never has the token.
      if (resolved.origins.token.source === 'flag') {
        output.narrate('Set HEARSAY_TOKEN before you run a suggested hearsay command.')
      }
    }
    if (output.format === 'table') {
      // The verdicts stand without this, and early agents do not have the route.
      const singletons = await singletonsOf(client, visitor !== undefined).catch(() => [])
      const isFailing = ({ name }: Singleton) =>
        view.verdicts.some(({ code, subject }) => code === 'singleton-failing' && subject === name)
      output.lines(singletons.filter((each) => !isFailing(each)).map(singletonLine))
    }
    return view.verdicts.length === 0 ? exitCodes.done : exitCodes.failed
  },
})

/** The visitor is gone in a moment, so it is neither counted nor judged, and takes no advice. */
function withoutVisitor(view: ViewJson, visitor: string): ViewJson {
  const needsAgent = ({ command = '' }) => /^hearsay (forget|join|events|keys) /.test(command)
  const needsStore = ({ command = '' }) => /^hearsay kv (?!.*--http)/.test(command)
  const verdicts = view.verdicts
    .filter(({ members }) => members.length === 0 || members.some((name) => name !== visitor))
    .map((verdict) => ({
      ...verdict,
      steps: verdict.steps
        .filter((step) => !needsAgent(step))
        .map((step) => (needsStore(step) ? { text: step.text } : step)),
    }))
  return {
    ...view,
    members: view.members.filter((name) => name !== visitor),
    sees: Object.fromEntries(Object.entries(view.sees).filter(([name]) => name !== visitor)),
    verdicts,
  }
}

type Singleton = Pick<OwnersJson['singletons'][number], 'name' | 'runsAt'>

/** An agent has them in the state of the members, which a visitor does not copy. */
async function singletonsOf(client: ApiClient, isVisitor: boolean): Promise<Singleton[]> {
  if (!isVisitor)
    return (await client.call({ path: '/v1/owners' }, ownersSchema.loose())).singletons
  const path = '/v1/overview?lists=singletons&timeout=1s'
  const { singletons } = await client.call({ path }, overviewSchema.loose())
  return singletons.map(({ name, holder }) => ({ name, runsAt: holder === null ? [] : [holder] }))
}

function singletonLine({ name, runsAt }: Singleton): string {
  const where = runsAt.length === 0 ? 'is not running' : `runs at ${runsAt.join(', ')}`
  return printable(`The singleton "${name}" ${where}.`)
}
