import { loadCommands } from '../../packages/agent/src/cli/commands/all.ts'
import type { NamedCommand } from '../../packages/agent/src/cli/commands/command.ts'
import { flagsTable } from '../../scripts/docs/flags-table.ts'
import { prose } from './prose.ts'

/** Every command with its flags, as `--help` has them. */
export async function commandPage(): Promise<string[]> {
  const commands = await loadCommands()
  return [
    'Every flag can also be set by the environment (`--timeout 5s` as `HEARSAY_TIMEOUT=5s`) or in the file of `--config`.',
    ...commands.flatMap(section),
  ]
}

function section(command: NamedCommand): string[] {
  const { name, summary, description = '', operands = [], flags, examples } = command
  const usage = ['hearsay', name, '[flags]', ...operands.map(({ form }) => form)].join(' ')
  return [
    `## ${name}`,
    prose(
      `${summary.charAt(0).toUpperCase()}${summary.slice(1)}. ${description}`.replace('?.', '?'),
    ),
    `\`\`\`sh\n${usage}\n\`\`\``,
    ...operands.map(({ form, meaning }) => `- \`${form}\`: ${prose(meaning)}`),
    flagsTable(flags),
    `\`\`\`sh\n${examples.map(([line, meaning]) => `# ${meaning}\n${line}`).join('\n\n')}\n\`\`\``,
  ]
}
