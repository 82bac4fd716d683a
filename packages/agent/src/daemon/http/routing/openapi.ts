import { z } from 'zod'
import { shapeNames } from '../../../contract/basic-schemas.ts'
import { problemSchema } from '../../../contract/schemas.ts'
import { version } from '../../../version.ts'
import type { Answer, Route } from './route.ts'

type Json = Record<string, unknown>

/** The OpenAPI 3.1 document, generated from the schemas that check the requests. */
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

/** Later versions may add fields to answers, so the document does not exclude further ones. */
function components(isMeant: (shape: z.ZodType) => boolean, mayGrow: boolean): Json {
  const registry = z.registry<{ id: string }>()
  for (const [shape, id] of shapeNames) if (isMeant(shape)) registry.add(shape, { id })
  const converted = z.toJSONSchema(registry, {
    uri: (id) => `#/components/schemas/${id}`,
    override: ({ jsonSchema }) => {
      if (mayGrow) delete jsonSchema.additionalProperties
    },
  })
  return Object.fromEntries(
    Object.entries(converted.schemas).map(([name, { $schema, $id, ...schema }]) => [name, schema]),
  )
}

function operation(route: Route, hasToken: boolean): Json {
  const { answer, otherAnswers = [], problems = {} } = route
  return {
    summary: route.summary,
    operationId: operationId(route),
    ...(hasToken && { security: route.open === true ? [] : [{ token: [] }] }),
    parameters: [...pathParameters(route.path), ...queryParameters(route.query)],
    ...(route.body !== undefined && { requestBody: requestBody(route.body) }),
    responses: responses([
      answer,
      ...otherAnswers,
      ...Object.entries(problems).map(([status, text]) => problem(Number(status), text)),
      problem('default', 'What went wrong, and what to do'),
    ]),
  }
}

function responses(answers: readonly Answer[]): Json {
  const made: Record<string, { description: string; content?: Json }> = {}
  for (const answer of answers) {
    const status = String(answer.status ?? 200)
    const earlier = made[status]
    const description = [earlier?.description, answer.description].filter(Boolean).join('; or: ')
    const all = { ...earlier?.content, ...content(answer) }
    made[status] = { description, ...(Object.keys(all).length > 0 && { content: all }) }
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
  return {
    [contentType]: { schema: json === undefined ? { type: 'string' } : reference(json) },
  }
}

function requestBody(body: NonNullable<Route['body']>): Json {
  const content =
    'json' in body
      ? { 'application/json': { schema: reference(body.json) } }
      : { 'application/octet-stream': { schema: { type: 'string', maxLength: body.maxBytes } } }
  return { required: true, content }
}

/** OpenAPI cannot describe a parameter with slashes. Written as `%2F` they always work. */
function plainPath(path: string): string {
  return path.replace('...}', '}')
}

function pathParameters(path: string): Json[] {
  return [...plainPath(path).matchAll(/\{([^}]+)\}/g)].map(([, name]) => {
    return { name, in: 'path', required: true, schema: { type: 'string' } }
  })
}

function queryParameters(query: z.ZodType | undefined): Json[] {
  if (query === undefined) return []
  const { properties = {} } = z.toJSONSchema(query, { io: 'input' })
  return Object.entries(properties).map(([name, schema]) => {
    const { description, ...rest } = schema as Json
    return { name, in: 'query', schema: rest, ...(description !== undefined && { description }) }
  })
}
