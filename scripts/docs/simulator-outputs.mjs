// Writes what docs/operations/simulator.md shows of `hearsay sim` anew, on the built packages. Not part of
// `npm run docs`, since it simulates for minutes.
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

const program = join(import.meta.dirname, '../../packages/agent/bin/hearsay.js')
const page = join(import.meta.dirname, '../../docs/operations/simulator.md')
const block = /```text\n\$ hearsay (sim [^\n]+)\n[\s\S]*?```/g

/** The page as it is, and with every output in it as the commands print it today: their seeds are in them. */
export async function simulatorPage() {
  const shown = readFileSync(page, 'utf8')
  const outputs = new Map()
  for (const [, command] of shown.matchAll(block)) {
    const run = await promisify(execFile)(process.execPath, [program, ...command.split(' ')])
    // The seed goes to the error output, and comes first.
    outputs.set(command, `${run.stderr}${run.stdout}`.trimEnd())
  }
  const today = shown.replace(
    block,
    (_, command) => `\`\`\`text\n$ hearsay ${command}\n${outputs.get(command)}\n\`\`\``,
  )
  return { shown, today }
}

if (import.meta.main) {
  const { today } = await simulatorPage()
  writeFileSync(page, today)
}
