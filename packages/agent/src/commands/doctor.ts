import { timeoutFlag } from '../configuration/common-flags.ts'
import { viewSchema } from '../diagnosis/schemas.ts'
import { noVerdictLine, verdictLines } from '../diagnosis/verdict-lines.ts'
import { exitCodes } from '../failure.ts'
import { type OwnersJson, ownersSchema } from '../http/schemas/topics.ts'
import { printable } from '../output/printable.ts'
import { clientCommand } from './command.ts'

export const doctor = clientCommand({
  description:
    'Asks all agents whom they see, tries to connect to members that are lost, and explains each problem with what to do next. Also lists where each singleton runs. Exits with 0 if nothing is wrong, 1 if something is, 3 if no agent answers.',
  // An agent that hangs is what one looks for: no long wait.
  flags: { timeout: timeoutFlag('8s') },
  examples: [
    ['hearsay doctor', 'what the agent at 127.0.0.1:4001 finds out'],
    ['hearsay doctor -o ndjson | jq -r .text', 'the verdicts alone, one a line'],
  ],
  run: async ({ client, output }) => {
    const view = await client.call({ path: '/v1/view' }, viewSchema.loose())
    if (output.format !== 'table') output.list(view.verdicts, [], () => [])
    else if (view.verdicts.length === 0) output.line(noVerdictLine(view))
    else {
      const now = Date.now()
      const blocks = view.verdicts.map((verdict) => verdictLines(verdict, now, output.paint))
      output.lines(blocks.flatMap((lines, index) => (index === 0 ? lines : ['', ...lines])))
    }
    if (output.format === 'table') {
      // The verdicts stand without this, and early agents do not have the route.
      const owners = await client
        .call({ path: '/v1/owners' }, ownersSchema.loose())
        .catch(() => undefined)
      output.lines((owners?.singletons ?? []).map(singletonLine))
    }
    return view.verdicts.length === 0 ? exitCodes.done : exitCodes.failed
  },
})

function singletonLine({ name, runsAt }: OwnersJson['singletons'][number]): string {
  const where = runsAt.length === 0 ? 'is not running' : `runs at ${runsAt.join(', ')}`
  return printable(`The singleton "${name}" ${where}.`)
}
