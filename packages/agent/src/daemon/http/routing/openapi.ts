import { z } from 'zod'
import { shapeNames } from '../../../contract/basic-schemas.ts'
import { problemSchema } from '../../../contract/schemas.ts'
import { dataSchema } from '../../../contract/topic-schemas.ts'
import { version } from '../../../version.ts'
import type { Answer, Route } from './route.ts'

type Json = Record<string, unknown>

const textSchema = { type: 'string' }
const binarySchema = { type: 'string', format: 'binary' }

/** Builds the OpenAPI 3.1 document from the routes and the schemas that validate their requests. */
export function openApiDocument(routes: readonly Route[], hasToken: boolean): Json {
  const bodies = routes.flatMap(({ body }) => (body && 'json' in body ? body.json : []))
  const paths: Record<string, Json> = {}
  for (const route of routes) {
    const path = plainPath(route.path)
    paths[path] = {
      ...paths[path],
      [route.method.toLowerCase()]: operation(route, hasToken),
    }
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'hearsay',
      version,
      description: 'The HTTP API of a hearsay agent: a member of a memberlist cluster.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: '/' }],
    paths,
    components: {
      schemas: {
        ...components((shape) => bodies.includes(shape), false),
        ...components((shape) => !bodies.includes(shape), true),
      },
      ...(hasToken && { securitySchemes: { token: { type: 'http', scheme: 'bearer' } } }),
    },
  }
}

/**
 * Converts the selected named schemas to JSON Schema.
 * @param mayGrow allows unknown fields, because later releases may add fields to responses
 */
function components(isMeant: (shape: z.ZodType) => boolean, mayGrow: boolean): Json {
  const registry = z.registry<{ id: string }>()
  for (const [shape, id] of shapeNames) if (isMeant(shape)) registry.add(shape, { id })
  const converted = z.toJSONSchema(registry, {
    uri: (id) => `#/components/schemas/${id}`,
    override: ({ jsonSchema }) => {
      if (mayGrow && jsonSchema.additionalProperties === false)
        delete jsonSchema.additionalProperties
      adaptToGenerators(jsonSchema)
    },
  })
  return Object.fromEntries(
    Object.entries(converted.schemas).map(([name, { $schema, $id, ...schema }]) => [name, schema]),
  )
}

/** Rewrites the parts of zod's output that OpenAPI client generators handle incorrectly. */
function adaptToGenerators(schema: Json): void {
  // Remove the pattern, because a generated client would apply it to the parsed date instead of the
  // string.
  if (schema['format'] === 'date-time') delete schema['pattern']
  // Hide a boolean `const`, because OpenAPI Generator would compare the value with the string
  // "true".
  if (schema['type'] === 'boolean' && 'const' in schema) {
    schema['x-const'] = schema['const']
    delete schema['const']
  }
  if (schema['maximum'] !== Number.MAX_SAFE_INTEGER) return
  // Without `int64`, clients in typed languages would use a 32-bit integer.
  schema['format'] = 'int64'
  delete schema['maximum']
  if (schema['minimum'] === Number.MIN_SAFE_INTEGER) delete schema['minimum']
}

function operation(route: Route, hasToken: boolean): Json {
  const { answer, otherAnswers = [], problems = {} } = route
  return {
    summary: route.summary,
    operationId: operationId(route),
    ...(hasToken && { security: route.access === 'open' ? [] : [{ token: [] }] }),
    'x-access': route.access,
    parameters: [...pathParameters(route), ...queryParameters(route), ...headerParameters(route)],
    ...(route.body !== undefined && { requestBody: requestBody(route.body) }),
    responses: responses([
      answer,
      ...otherAnswers,
      ...Object.entries(problems).map(([status, text]) => problem(Number(status), text)),
      problem('default', 'An error, with its cause and a hint'),
    ]),
  }
}

function responses(answers: readonly Answer[]): Json {
  const made: Record<string, { description: string; content?: Json; headers?: Json }> = {}
  for (const answer of answers) {
    const status = String(answer.status ?? 200)
    const earlier = made[status]
    const description = [earlier?.description, answer.description].filter(Boolean).join('; or: ')
    const all = { ...earlier?.content, ...content(answer) }
    const headers = Object.entries(answer.headers ?? {}).map(([name, meaning]) => {
      return [name, { description: meaning, schema: textSchema }] as const
    })
    made[status] = {
      ...earlier,
      description,
      ...(Object.keys(all).length > 0 && { content: all }),
      ...(headers.length > 0 && { headers: Object.fromEntries(headers) }),
    }
  }
  return made
}

function problem(status: number | 'default', description: string): Answer {
  return { status, description, json: problemSchema, contentType: 'application/problem+json' }
}

function operationId({ method, path }: Route): string {
  const words = path.split(/[^A-Za-z0-9]+/).filter((word) => word !== '' && word !== 'v1')
  return (
    method.toLowerCase() +
    words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join('')
  )
}

function reference(schema: z.ZodType): Json {
  return { $ref: `#/components/schemas/${shapeNames.get(schema) ?? ''}` }
}

function content({ json, contentType = 'application/json' }: Answer): Json {
  if (contentType === null) return {}
  if (json !== undefined) return { [contentType]: { schema: reference(json) } }
  if (contentType.startsWith('text/')) return { [contentType]: { schema: textSchema } }
  // Some client generators drop a response whose content type they do not know, so we also declare
  // `application/octet-stream`.
  const binary = { schema: binarySchema }
  return { [contentType]: binary, 'application/octet-stream': binary }
}

function requestBody(body: NonNullable<Route['body']>): Json {
  if ('json' in body) {
    return { required: true, content: { 'application/json': { schema: reference(body.json) } } }
  }
  // Declare only one content type. The code that openapi-python-client generates throws if a body
  // can be both bytes and arbitrary JSON.
  const content =
    body.isAnyJson === true
      ? { 'application/json': { schema: reference(dataSchema) } }
      : { 'application/octet-stream': { schema: binarySchema } }
  const description = `At most ${body.maxBytes} bytes`
  return { description, required: body.isOptional !== true, content }
}

/** Turns `{key...}` into `{key}`. OpenAPI parameters cannot contain slashes, but `%2F` works. */
function plainPath(path: string): string {
  return path.replace('...}', '}')
}

function pathNames(path: string): string[] {
  return Array.from(plainPath(path).matchAll(/\{([^}]+)\}/g), ([, name = '']) => name)
}

/**
 * Describes a route's path parameters. If one can also be passed in the query, such as `?key=` for
 * `{key}`, it is marked with `x-also-in`. Declaring it twice would make client generators rename
 * both parameters.
 */
function pathParameters({ path, query }: Route): Json[] {
  const inQuery =
    query === undefined ? {} : (z.toJSONSchema(query, { io: 'input' }).properties ?? {})
  return pathNames(path).map((name) => ({
    name,
    in: 'path',
    required: true,
    schema: textSchema,
    ...(name in inQuery && { 'x-also-in': 'query' }),
  }))
}

function queryParameters({ path, query }: Route): Json[] {
  if (query === undefined) return []
  const { properties = {}, required = [] } = z.toJSONSchema(query, { io: 'input' })
  return Object.entries(properties)
    .filter(([name]) => !pathNames(path).includes(name))
    .map(([name, converted]) => {
      const { description, ...schema } = converted as Json
      return { name, in: 'query', required: required.includes(name), description, schema }
    })
}

function headerParameters({ headers = {} }: Route): Json[] {
  return Object.entries(headers).map(([name, description]) => {
    return { name, in: 'header', description, schema: textSchema }
  })
}
