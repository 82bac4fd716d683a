// Breaks a real cluster in eight ways, and records in docs/operations/incidents.md
// what one sees: `npm run runbook`. With --check it writes nothing, but fails where the page says
// something else, or where an alert of deploy/prometheus does not fire. --only NAME,… for some of them.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { install } from '../../scripts/debian.mjs'
import { enter, obstacle } from '../chaos/namespaces.mjs'

const root = fileURLToPath(new URL('../..', import.meta.url))
const reason = await obstacle()
if (reason !== undefined) {
  console.error(`The runbook cannot be made: ${reason}`)
  process.exit(3)
}
const installed = await install('prometheus', 'ping')
if (installed !== undefined) console.log(installed)

// It gets the signal, too, and ends us by its exit code.
process.on('SIGINT', () => {})
const loader = join(root, 'scripts/typescript.mjs')
const program = join(root, 'test/runbook/play.ts')
const words = [...enter, process.execPath, '--import', loader, program, ...process.argv.slice(2)]
const [command = '', ...args] = words
const play = spawn(command, args, { cwd: root, stdio: ['pipe', 'inherit', 'inherit'] })
const [code] = await once(play, 'exit')
process.exitCode = code ?? 1
