// `npm start`: installs and builds what is missing, then brings up three agents with a live table.
// One process from npm's point of view, so that a signal to npm reaches the cluster.
import { join } from 'node:path'
import './setup.mjs'
import { buildDashboard } from './build/dashboard.mjs'

console.error('Building the programs and the page …')
// Not before its dependencies are there.
const { buildJavaScript } = await import('./javascript.mjs')
await buildJavaScript()
try {
  await buildDashboard()
} catch (error) {
  console.error(`The dashboard could not be built, so there is none: ${error.message}`)
}

const given = process.argv.slice(2)
const command = join(import.meta.dirname, '../packages/agent/bin/hearsay.js')
const nodes = given.includes('--nodes') ? [] : ['--nodes', '3']
// As if the command itself had been called: it starts its agents the way it was started.
process.argv.splice(1, process.argv.length - 1, command, 'cluster', ...nodes, ...given)
await import('../packages/agent/bin/hearsay.js')
