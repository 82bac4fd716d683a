// Writes the site's pages on commands, metrics and HTTP out of the source:
//   node --import ./scripts/typescript.mjs site/generate/main.ts
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { agentPages } from './agent.ts'
import { commandPage } from './commands.ts'

const folder = join(import.meta.dirname, '../reference/')

function write(page: string, title: string, paragraphs: readonly string[]): void {
  writeFileSync(`${folder}${page}.md`, `# ${title}\n\n${paragraphs.join('\n\n')}\n`)
}

// A page left by an earlier build could hide the page of that name in docs/reference.
rmSync(folder, { recursive: true, force: true })
mkdirSync(folder, { recursive: true })
write('commands', 'Commands', await commandPage())
const { metrics, http } = await agentPages()
write('metrics', 'Metrics', metrics)
write('http-api', 'HTTP API', http)
