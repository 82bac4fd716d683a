import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { prose } from './prose.ts'

const path = (name: string): string => join(import.meta.dirname, '../..', name)

interface Operation {
  readonly summary?: string
  readonly description?: string
}

/** What a running agent says of itself: its metrics, and the calls of its HTTP API. */
export async function agentPages(): Promise<{ metrics: string[]; http: string[] }> {
  const agent = ['packages/agent/src/main.ts', 'agent', '--output', 'json']
  const addresses = ['--bind', '127.0.0.1:0', '--http', '127.0.0.1:0']
  const child = spawn(
    process.execPath,
    ['--import', './scripts/typescript.mjs', ...agent, ...addresses],
    { cwd: path(''), stdio: ['ignore', 'pipe', 'inherit'] },
  )
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      const { http } = JSON.parse(line) as { http?: string }
      if (http === undefined) continue
      const get = (what: string): Promise<Response> => fetch(`http://${http}/${what}`)
      const metrics = metricsIn(await (await get('metrics')).text())
      const { paths } = (await (await get('openapi.json')).json()) as { paths: Paths }
      return { metrics, http: callsIn(paths) }
    }
    throw new Error('The agent ended before it was ready.')
  } finally {
    child.kill()
  }
}

function metricsIn(text: string): string[] {
  const types = new Map(
    Array.from(text.matchAll(/^# TYPE (\S+) (\S+)$/gm), ([, name, type]) => [name, type]),
  )
  const rows = Array.from(
    text.matchAll(/^# HELP (\S+) (.*)$/gm),
    ([, name, help]) => `| \`${name}\` | ${types.get(name) ?? ''} | ${prose(help)} |`,
  )
  return [
    'An agent answers these at `GET /metrics`, for Prometheus.',
    ['| metric | kind | meaning |', '| --- | --- | --- |', ...rows].join('\n'),
  ]
}

type Paths = Readonly<Record<string, Readonly<Record<string, Operation>>>>

function callsIn(paths: Paths): string[] {
  const rows = Object.entries(paths).flatMap(([address, methods]) =>
    Object.entries(methods).map(
      ([method, { summary = '', description = '' }]) =>
        `| \`${method.toUpperCase()} ${address}\` | ${prose(summary || description)} |`,
    ),
  )
  return [
    'A running agent has the whole description, with every field, at `GET /openapi.json`.',
    ['| call | what it does |', '| --- | --- |', ...rows].join('\n'),
  ]
}
