import { execFileSync, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fieldsOf, type Schema } from './schema.ts'

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema?: Schema }>>
}
interface Parameter {
  readonly name: string
  readonly in: string
  readonly 'x-also-in'?: string
}
interface Operation {
  readonly parameters?: readonly Parameter[]
  readonly requestBody?: Body
  readonly responses: Readonly<Record<string, Body>>
}
interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
}

/** The flags, routes and metrics of a checkout's built agent, as it describes them itself. */
export async function agentSurface(checkout: string): Promise<string[]> {
  const command = join(checkout, 'packages/agent/bin/hearsay.js')
  const args = ['agent', '--output', 'json', '--bind', '127.0.0.1:0', '--http', '127.0.0.1:0']
  const agent = spawn(process.execPath, [command, ...args], { stdio: ['ignore', 'pipe', 'ignore'] })
  try {
    for await (const line of createInterface({ input: agent.stdout })) {
      const { http } = JSON.parse(line) as { http?: string }
      if (http === undefined) continue
      const api = (await (await fetch(`http://${http}/openapi.json`)).json()) as OpenApi
      const metrics = await (await fetch(`http://${http}/metrics`)).text()
      return [...flagsOf(command), ...routesOf(api), ...metricsOf(metrics)]
    }
    throw new Error('The agent did not start; `npm run build` builds it.')
  } finally {
    agent.kill()
  }
}

/** The completion script has one line for each flag of each command. A flag is a variable too. */
function flagsOf(command: string): string[] {
  const script = execFileSync(process.execPath, [command, 'completion', 'fish']).toString()
  const flag = /\\'(.*)\\' \(__hearsay_command\)' -l (\S+)(?: -s (\w))?(?: -x -a '(.*?)')?/g
  return [...script.matchAll(flag)].flatMap(([, name, long, short, choices]) => [
    `flag ${name} --${long}`,
    ...(short ? [`flag ${name} -${short}`] : []),
    ...(choices ? choices.split(' ').map((choice) => `flag ${name} --${long} ${choice}`) : []),
  ])
}

function routesOf(api: OpenApi): string[] {
  const fields = (path: string, body?: Body): string[] =>
    Object.values(body?.content ?? {}).flatMap(({ schema = {} }) => fieldsOf(schema, path, api))
  return Object.entries(api.paths).flatMap(([path, methods]) =>
    Object.entries(methods).flatMap(([method, { parameters = [], requestBody, responses }]) => {
      const route = `route ${method.toUpperCase()} ${path}`
      return [
        route,
        ...parameters.flatMap(({ name, in: place, 'x-also-in': otherPlace = place }) =>
          [place, otherPlace].map((each) => `${route} ${each} ${name}`),
        ),
        ...fields(`${route} request`, requestBody),
        ...fields(`${route} response`, responses['200']),
      ]
    }),
  )
}

/** The Prometheus client supplies the metrics of Node and of the process, which differ between systems. */
function metricsOf(text: string): string[] {
  const types = text.matchAll(/^# TYPE (?!nodejs_|process_)(\S+)/gm)
  return Array.from(types, ([, name]) => `metric ${name}`)
}
