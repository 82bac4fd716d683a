import { loadCommands } from '../../packages/agent/src/cli/commands/all.ts'
import type { NamedCommand } from '../../packages/agent/src/cli/commands/command.ts'
import { flagName } from '../../packages/agent/src/configuration/flag.ts'

export const flagsDocument: URL = new URL('../../docs/reference/agent.md', import.meta.url)

const marked = /(?<=<!-- flags: npm run docs -->\n).*(?=<!-- end of flags -->)/s

/** The flags of a command as `--help` describes them. */
export function flagsTable(flags: NamedCommand['flags']): string {
  const rows = Object.entries(flags).map(([key, flag]) => {
    const value = flag.placeholder === undefined ? '' : ` <${flag.placeholder}>`
    const facts = [
      ...(flag.choices === undefined ? [] : [flag.choices.join(', ')]),
      ...(flag.repeatable ? ['may be repeated'] : []),
      ...(flag.defaultText === undefined ? [] : [`default: ${flag.defaultText}`]),
    ]
    const more = facts.length === 0 ? '' : ` (${facts.join('; ')})`
    const meaning = (flag.meaning + more).replace(/[|<]/g, '\\$&').replace(/\s+/g, ' ')
    return `| \`--${flagName(key)}${value}\` | ${meaning} |`
  })
  return ['| Flag | Meaning |', '| --- | --- |', ...rows].join('\n')
}

/** The document with the agent's current flags between its markers. */
export async function withAgentFlags(document: string): Promise<string> {
  const agent = (await loadCommands()).find(({ name }) => name === 'agent')
  if (agent === undefined) throw new Error('There is no command "agent".')
  if (!marked.test(document)) throw new Error('The document has no markers for the flags.')
  return document.replace(marked, () => `\n${flagsTable(agent.flags)}\n\n`)
}
