import { commonFlags } from '../../configuration/common-flags.ts'
import { usageFailure } from '../../failure.ts'
import { bashScript } from '../completion/bash.ts'
import { fishScript } from '../completion/fish.ts'
import { vocabularyOf } from '../completion/vocabulary.ts'
import { zshScript } from '../completion/zsh.ts'
import { command, type NamedCommand } from './command.ts'

/**
 * Creates the `completion` command. The commands to complete are passed in, because `all.ts`
 * imports this file, and importing it back would create a cycle.
 */
export const completionOf = (
  loadCommands: () => Promise<readonly NamedCommand[]>,
  groups: Readonly<Record<string, { readonly summary: string }>>,
) =>
  command({
    operands: [{ form: '<shell>', meaning: shells.join(', ') }],
    flags: commonFlags,
    examples: [
      ['source <(hearsay completion bash)', 'in ~/.bashrc'],
      ['hearsay completion zsh > ~/.zfunc/_hearsay', 'for zsh, with ~/.zfunc in its fpath'],
      ['hearsay completion fish > ~/.config/fish/completions/hearsay.fish', 'for fish'],
    ],
    run: async ({ operands: [given = ''], output }) => {
      const shell = shells.find((each) => each === given)
      if (shell === undefined) {
        throw usageFailure(`The shell is "${given}"; expected one of ${shells.join(', ')}.`)
      }
      output.line(completionScript(shell, await loadCommands(), groups))
    },
  })

export const shells = ['bash', 'zsh', 'fish'] as const
export type Shell = (typeof shells)[number]

const scripts = { bash: bashScript, zsh: zshScript, fish: fishScript }

export function completionScript(
  shell: Shell,
  commands: readonly NamedCommand[],
  groups: Readonly<Record<string, { readonly summary: string }>>,
): string {
  return scripts[shell](vocabularyOf(commands, groups, { completion: shells }))
}
