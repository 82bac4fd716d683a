// @module-tag slow

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { commands, groups, loadCommands } from '../../packages/agent/src/cli/commands/all.ts'
import { planOf } from '../../packages/agent/src/cli/sim/plan.ts'
import { run } from '../../packages/agent/test/commands/run.ts'
import { documentPaths } from '../../scripts/docs/bounds.ts'

const KEY = Buffer.alloc(32, 7).toString('base64')
const root = join(import.meta.dirname, '../..')
const read = (path: string): string => readFileSync(path, 'utf8')
const all = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), (match) => match.at(-1))

function textsIn(folder: string, name: RegExp): string[] {
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((file) => name.test(file) && !file.includes('node_modules'))
    .map((file) => read(join(root, folder, file)))
}

/** The arguments of each `hearsay` in a shell script, up to a pipe, redirection or comment. */
function commandsIn(script: string): string[] {
  const start = /(?:^\s*(?:\w+=\S+ )*|[$|;&] |\$\(|<\(|npx |\bexec .*? )hearsay /
  const rest = /((?:'[^'\n]*'|"[^"\n]*"|(?! {2}| \d?>)[^\n|;&<#)])+)/
  return all(script.replace(/\\\n\s*/g, ''), new RegExp(start.source + rest.source, 'gm'))
}

/** A source file without comments and the help's examples, and with a sample for each variable. */
function messagesOf(source: string): string {
  return source
    .replace(/^\s*(\/\/|\/?\*).*/gm, '')
    .replace(/^( +)examples: \[$.*?^\1\]/gms, '')
    .replaceAll('\\`', '`')
    .replace(/(?<=--http )\$\{[^{}]*\}/g, '127.0.0.1:4001')
    .replace(/(?<= )\$\{[^{}]*\}/g, '1')
}

const pages = [...documentPaths().map(read), ...textsIn('examples', /\.md$/)]
const sources = [
  ...readdirSync(join(root, 'packages')).flatMap((name) =>
    textsIn(`packages/${name}/src`, /\.tsx?$/),
  ),
  ...textsIn('deploy', /\.(ya?ml|env|service)$/),
].map(messagesOf)
const help = [...(await loadCommands()), ...Object.values(groups)]
/** Many messages begin with the product's name, so a string counts only if a command follows. */
const firstWords = new Set(commands.map(({ name }) => name.split(' ')[0]))

const inBlocks = pages.flatMap((page) => all(page, /^```(?:sh|text|console)\n(.*?)^```/gms))
const inProse = pages.flatMap((page) => all(page.replace(/^```.*?^```/gms, ''), /`([^`\n]+)`/g))
const inStrings = sources
  .flatMap((text) => all(text, /(['`])(hearsay [^'`\n]+)\1/g))
  .filter((line) => firstWords.has(line.split(' ')[1]))
const inHelp = help.flatMap(({ examples }) => examples.map(([line]) => line))

/** Runs the real parser. Returns its complaint, if any. */
async function complaintAbout(line: string, { mayBeIncomplete = false } = {}) {
  const words = all(line, /(?:'[^']*'|"[^"]*"|\S)+/g).map((word) =>
    word.replace(/^(['"])(.*)\1$/, '$2').replace('$(hearsay keygen)', KEY),
  )
  const { exitCode, stderr, failure } = await run(words)
  const isIncomplete = /missing required argument|argument missing|^Usage:/.test(stderr)
  return exitCode === 0 || (mayBeIncomplete && isIncomplete)
    ? undefined
    : (failure?.message ?? stderr)
}

const spies = []
beforeAll(async () => {
  for (const file of new Set(commands.map((command) => command.file))) {
    for (const [name, command] of Object.entries(await file())) {
      if (typeof command.run !== 'function') continue
      const spy = vi.spyOn(command, 'run').mockImplementation(({ values, operands }) => {
        // `sim` checks its operands and its scenario itself. The files of examples do not exist.
        if (name === 'sim' && !JSON.stringify(values).includes('.json')) planOf(values, operands)
      })
      spies.push(spy)
    }
  }
})
afterAll(() => {
  for (const spy of spies) spy.mockRestore()
})

describe.each([
  ["the manual's code blocks", inBlocks, false],
  ["the help's examples", inHelp, false],
  // A sentence may name a command without its operands.
  ["the manual's sentences", inProse, true],
  ['messages and advice', inStrings, true],
])('The commands in %s', (_place, scripts, mayBeIncomplete) => {
  const lines = [...new Set(scripts.flatMap(commandsIn))]

  it('are found', () => {
    expect(lines.length).toBeGreaterThan(20)
  })

  it.each(lines)('parse: hearsay %s', async (line) => {
    expect(await complaintAbout(line, { mayBeIncomplete })).toBeUndefined()
  })
})

it.each([
  'sim kill',
  'sim --scenario nothing',
  'kv fetch a',
  'members --al',
  'members extra',
  'doctor --timeout soon',
])('The check of commands refuses hearsay %s', async (line) => {
  expect(await complaintAbout(line, { mayBeIncomplete: true })).toBeDefined()
})
