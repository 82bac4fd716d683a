import { clientFlags } from '../../configuration/common-flags.ts'
import type { DismissedJson } from '../../contract/schemas.ts'
import { CommandFailure, exitCodes, reasonOf } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import { namePath } from '../client/api-client.ts'
import { UnknownOutcome } from '../client/outcome.ts'
import { clusterCommand } from './cluster-command.ts'

export const forget = clusterCommand({
  description:
    'Tells all members that a member is gone for good. Agents stop showing it, stop waiting for its keys, and stop contacting its address unless that is in their --join. A starting process of the application stops waiting for a forgotten address. It can rejoin later. Exits with 1 if any name was not forgotten.',
  operands: [
    {
      form: '<member...>',
      meaning:
        "a member that has failed, has left or is absent, or an address in the application's `join` that does not answer",
    },
  ],
  flags: { timeout: clientFlags.timeout },
  examples: [
    ['hearsay forget node-2', 'node-2 is not coming back'],
    ['hearsay forget web-1 web-2 10.0.0.7:7946', 'forget two members and an address'],
    ['hearsay forget node-2 --http 127.0.0.1:4002', 'remove it through another agent'],
  ],
  run: async ({ client, operands, output, visitor }) => {
    const paths = [...new Set(operands)].map((name) => `/v1/members/${namePath(name)}`)
    await visitor?.connected()
    const results = await Promise.allSettled(
      paths.map((path) => client.call({ method: 'DELETE', path }, 'dismissed')),
    )
    const answers = results.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
    const failures = results.flatMap((each): unknown[] =>
      each.status === 'rejected' ? [each.reason] : [],
    )
    const line = ({ name }: DismissedJson): string => `${printable(name)} is forgotten.`
    if (operands.length > 1 && output.format !== 'table') output.list(answers, [], () => [])
    else for (const answer of answers) output.answer(answer, [line(answer)])
    const notTold = [...new Set(answers.flatMap((answer) => answer.notTold))]
    if (notTold.length > 0) {
      output.narrate(
        `No answer from ${notTold.join(', ')}: these members may still show it, or wait for it.`,
      )
    }
    if (failures.length === 0) return exitCodes.done
    // The error code must not say that nothing was sent while another outcome is unknown.
    const first = failures.find((each) => each instanceof UnknownOutcome) ?? failures[0]
    const others = [...new Set([first, ...failures].map(reasonOf))].slice(1).join(' ')
    throw first instanceof CommandFailure && others !== '' ? first.withOutcome(others) : first
  },
})
