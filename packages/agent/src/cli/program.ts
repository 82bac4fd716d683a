import { cleanEnvironment } from '@hearsay/input'
import { Command, CommanderError, Option } from 'commander'
import { checkEncoding } from '../configuration/as-typed.ts'
import { commonFlags, withImpliedTls } from '../configuration/common-flags.ts'
import { readConfigurationFile, soundsLikeJoin } from '../configuration/file.ts'
import { type Flag, flagName, type Values } from '../configuration/flag.ts'
import { type Given, resolveFlags, unknownVariableWarnings } from '../configuration/resolve.ts'
import { type ExitCode, exitCodes, usageFailure } from '../failure.ts'
import { Output } from '../output/output.ts'
import { type ProcessIo, sizeOf } from '../output/streams.ts'
import { version } from '../version.ts'
import { commands, groups, loadCommands } from './commands/all.ts'
import type { AnyCommand, NamedCommand } from './commands/command.ts'
import { withOurCommand, withOurFlags } from './commands/spellings.ts'
import { usageHint, withoutGuessedWrite, withoutValues } from './commands/usage-hint.ts'

const exitCodeHelp = `
Exit codes: 0 done; 1 failed; 2 bad usage or configuration; 3 the agent or the cluster could
not be reached; 130 interrupted by SIGINT; 143 interrupted by SIGTERM or SIGHUP.`

/**
 * Runs one command line. Commander splits the line into flags and operands and prints the help, and
 * `resolveFlags` then parses the flags' values.
 * @throws CommandFailure, CommanderError
 */
export async function runProgram(words: readonly string[], io: ProcessIo): Promise<ExitCode> {
  for (const [index, word] of words.entries()) checkEncoding(word, `Argument ${index + 1}`)
  let exitCode: ExitCode = exitCodes.done
  const named = withOurCommand(words[0] === 'help' ? [...words.slice(1), '--help'] : words)
  const asked = await loadCommands(named)
  const line = withOurFlags(named, asked)
  const given: Record<string, string[]> = {}
  const program = createProgram(asked, io, given, async (specification, operands) => {
    exitCode = await runCommand(specification, given, operands, io)
  })
  try {
    await program.parseAsync(line, { from: 'user' })
  } catch (error) {
    const hint = error instanceof CommanderError ? usageHint(error, line) : undefined
    if (hint !== undefined) io.stderr.write(`  ${hint}\n`)
    throw error
  }
  return exitCode
}

type Run = (specification: NamedCommand, operands: readonly string[]) => Promise<void>

/**
 * Builds the tree of commander commands.
 * @param asked the loaded commands that may match the command line. The other commands only appear
 * in the help.
 * @param given is filled with the flags from the command line before `run` is called
 */
function createProgram(
  asked: readonly NamedCommand[],
  io: ProcessIo,
  given: Record<string, string[]>,
  run: Run,
): Command {
  const program = plainCommand('hearsay', io)
    .description(
      "Runs and operates the members of a cluster that uses the wire protocol\nof HashiCorp's memberlist.",
    )
    .version(version, '-V, --version', 'print the version')
    .addHelpText('after', `${exitCodeHelp}\n\n${globalExamples}`)
  const parents = new Map<string, Command>([['', program]])
  for (const [name, { summary, examples }] of Object.entries(groups)) {
    const group = plainCommand(name, io).summary(summary).description(sentence(summary))
    parents.set(name, group.addHelpText('after', `\n${exampleLines(examples)}`))
  }
  for (const { name, summary, heading } of commands) {
    const words = name.split(' ')
    const group = words.length > 1 ? (words[0] ?? '') : ''
    const parent = parents.get(group) ?? program
    if (groups[group] !== undefined && !program.commands.includes(parent))
      program.addCommand(parent.helpGroup(heading))
    const made = plainCommand(words.at(-1) ?? name, io).summary(summary)
    const specification = asked.find((each) => each.name === name)
    if (specification !== undefined) complete(made, specification, given, run)
    // A command can have subcommands too, as `sim` has `sim list`.
    if (words.length === 1) parents.set(name, made.helpGroup(heading))
    parent.addCommand(made)
  }
  return program
}

const layersHelp = `
Every flag can also be set by the environment (--timeout 5s as HEARSAY_TIMEOUT=5s) or in the file
of --config (as "timeout": "5s"). Flags override the environment, and that overrides the file.
`

const globalExamples = `Examples:
  hearsay cluster --nodes 3            three agents on this machine
  hearsay agent --join 127.0.0.1:7946  one more member
  hearsay <command> --help             flags and examples of a command`

function plainCommand(name: string, { stdout, stderr }: ProcessIo): Command {
  const width = sizeOf(stdout).columns ?? 100
  return new Command(name)
    .exitOverride()
    .showSuggestionAfterError()
    .helpCommand(false)
    .helpOption('-h, --help', 'show this help')
    .configureHelp({ sortSubcommands: false, helpWidth: Math.min(width, 110) })
    .configureOutput({
      writeOut: (text) => void stdout.write(text),
      writeErr: (text) => void stderr.write(text),
      outputError: (text, write) =>
        write(withoutGuessedWrite(withoutValues(text)).replace(/^error: /, 'hearsay: ')),
    })
}

function complete(
  made: Command,
  specification: NamedCommand,
  given: Record<string, string[]>,
  run: Run,
): void {
  const { description, examples, flags, operands = [], summary } = specification
  made.description(
    description === undefined ? sentence(summary) : `${sentence(summary)} ${description}`,
  )
  for (const { form, meaning } of operands) made.argument(form, meaning)
  for (const [key, flag] of Object.entries(flags)) addOptions(made, key, flag, given)
  made.addHelpText('after', `${layersHelp}\n${exampleLines(examples)}`)
  made.action(async (...parts: unknown[]) => {
    const words = parts.slice(0, operands.length).flat()
    await run(specification, words.filter((word) => word !== undefined) as string[])
  })
}

function sentence(summary: string): string {
  const end = summary.endsWith('?') ? '' : '.'
  return `${summary.charAt(0).toUpperCase()}${summary.slice(1)}${end}`
}

function exampleLines(examples: AnyCommand['examples']): string {
  const lines = examples.flatMap(([line, meaning]) => [`  $ ${line}`, `      ${meaning}`])
  return ['Examples:', ...lines].join('\n')
}

/**
 * Registers a flag and its aliases with commander. Each occurrence adds its value to `given` as an
 * unparsed string.
 */
function addOptions(
  made: Command,
  key: string,
  flag: Flag<unknown>,
  given: Record<string, string[]>,
): void {
  const short = flag.short === undefined ? '' : `-${flag.short}, `
  const value = flag.placeholder === undefined ? '' : ` <${flag.placeholder}>`
  made.addOption(new Option(`${short}--${flagName(key)}${value}`, helpText(flag)))
  for (const alias of flag.aliases) {
    made.addOption(new Option(`--${flagName(alias)}${value}`).hideHelp())
  }
  for (const name of [key, ...flag.aliases]) {
    made.on(`option:${flagName(name)}`, (text: string | null = null) => {
      if (made.options.some(({ long }) => long === (text ?? '').split('=')[0])) {
        throw usageFailure(
          `--${flagName(name)} is followed by another flag; expected a value.`,
          'If the value comes from a variable, check that the variable is set.',
        )
      }
      given[key] = [...(given[key] ?? []), text ?? 'true']
    })
  }
}

function helpText(flag: Flag<unknown>): string {
  const facts = [
    ...(flag.choices === undefined ? [] : [flag.choices.join('|')]),
    ...(flag.repeatable ? ['repeatable'] : []),
    ...(flag.aliases.length === 0 ? [] : [`also --${flag.aliases.join(', --')}`]),
    ...(flag.defaultText === undefined ? [] : [`default ${flag.defaultText}`]),
  ]
  return facts.length === 0 ? flag.meaning : `${flag.meaning} (${facts.join('; ')})`
}

async function runCommand(
  specification: NamedCommand,
  commandLine: Given,
  operands: readonly string[],
  io: ProcessIo,
): Promise<ExitCode> {
  const { flags, run, streams } = specification
  const environment = cleanEnvironment(io.environment)
  const paths = resolveFlags({ config: commonFlags.config }, { commandLine, environment }).values
    .config
  // All commands share the environment and the configuration file, so an unknown name may be
  // another command's flag. To find out, we must load all commands, which is slow. We do that only
  // to validate a configuration file, or before `agent` warns about an unknown variable.
  const own = flagNames([specification])
  const hasUnknownVariables = unknownVariableWarnings(environment, own.keys()).length > 0
  const isAgent = specification.name === 'agent'
  const needsAll = paths.length > 0 || (isAgent && hasUnknownVariables)
  const known = needsAll ? flagNames(await loadCommands()) : own
  const effective = [...(isAgent ? own : known).keys()]
  const files = paths.map((path) => readConfigurationFile(path, known, effective))
  const given = withImpliedTls(resolveFlags(flags, { commandLine, environment, files }))
  // HEARSAY_SEED and HEARSAY_NODES are for other commands, but an agent's user means HEARSAY_JOIN.
  const expected = [...known.keys()].filter((name) => !soundsLikeJoin(name))
  const notes = [
    ...given.notes,
    ...files.flatMap((file) => file.notes),
    ...(isAgent ? unknownVariableWarnings(environment, expected) : []),
  ]
  const resolved = { ...given, notes }
  const { values } = resolved
  const kind = streams?.(values) === true ? 'stream' : 'answer'
  const output = new Output(io, values as Values<typeof commonFlags>, kind)
  // The agent writes the notes to its log.
  if (!isAgent) for (const note of notes) output.narrate(note)
  return (await run({ resolved, values, operands, io, output })) ?? exitCodes.done
}

/**
 * Maps every flag name and alias of these commands to the flag's key. It accepts several commands,
 * because they may share one configuration file.
 */
function flagNames(commands: readonly AnyCommand[]): ReadonlyMap<string, string> {
  const known = new Map<string, string>()
  for (const { flags } of commands) {
    for (const [key, flag] of Object.entries(flags)) {
      for (const name of [key, ...flag.aliases]) known.set(flagName(name), key)
    }
  }
  return known
}
