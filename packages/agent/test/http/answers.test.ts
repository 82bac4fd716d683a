import { KvError, type KvErrorCode, openNativeStore } from '@hearsay/kv'
import { MemberlistError } from '@hearsay/memberlist'
import { type ErrorCode, HearsayError } from 'hearsay'
import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { apiOf, description } from '../fakes/api.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'

type Api = ReturnType<typeof apiOf>

/** A sample request, the setup that it needs, and the expected status. */
interface Sample {
  readonly path: string
  readonly status: number
  readonly body?: string
  /** Whether the route needs a real store. */
  readonly isNative?: boolean
  readonly headers?: Readonly<Record<string, string>>
  readonly before?: (api: Api) => unknown
}

const key = 'AQEBAQEBAQEBAQEBAQEBAQ=='
const written = (api: Api) => api.call('PUT', '/v1/kv/a', { body: 'value' })
const flagged = (api: Api) => api.call('PUT', '/v1/kv/flags/mode', { body: '"fast"' })
const refusing = (code: KvErrorCode) => (api: Api) => {
  api.store.failure = new KvError(code, 'One clear sentence.', { holders: ['b'], version: 'v1' })
}
const afterWrite = (code: KvErrorCode) => async (api: Api) => {
  await written(api)
  refusing(code)(api)
}
const copying = ({ agent }) => {
  Object.assign(agent.readiness.firstCopy, { isIncomplete: true, answer: { lack: 'copying' } })
}
const diskRefuses = ({ store }: Api) => {
  store.refusal = new KvError('ERR_KV_STORAGE', 'One clear sentence.')
}
const tracing = ({ store }: Api) => {
  const members = [{ name: 'bob', afterMs: 1.5 }]
  store.spread = () => ({ version: 'v1', key: 'a', startedAt: 0, expected: 1, members })
}
const failing = ({ list }: ReturnType<typeof apiOf>): void => {
  const bob = memberOf('bob', { state: 'failed', port: 1 })
  list.allMembers = [list.local, bob]
  list.tell({ type: 'fail', member: bob, from: 'self' })
}
const askingFails = (code: ErrorCode) => (api: Api) => {
  api.cluster.failure = new HearsayError(code, 'One clear sentence.')
}
const usingEveryMap = ({ inspector }: Api) => {
  inspector.maps.isUsed = async () => true
}
const silentPeer = ({ store: { driver } }) => {
  driver.present('bob')
  const { now, wallMs } = driver.instant()
  driver.instant = () => ({ now: now + 60_000, wallMs })
}
const stranding = ({ agent }) => {
  agent.successors.stranded = async () => ['bob']
}
const timingOut = ({ list }: Api) => {
  list.failure = new MemberlistError('ERR_TIMEOUT', 'One clear sentence.')
}
const unreachable = ({ list }: Api) => {
  const error = new MemberlistError('ERR_UNREACHABLE', 'One clear sentence.')
  list.joinErrors = [{ address: 'a', error }]
}

/** For every operation: at least one request that succeeds, and one for each documented failure. */
const samples: Readonly<Record<string, readonly Sample[]>> = {
  'get /v1/members': [
    { path: '/v1/members', status: 200 },
    { path: '/v1/members?state=dead', status: 400 },
  ],
  'get /v1/members/{name}': [
    { path: '/v1/members/bob', status: 200 },
    { path: '/v1/members/nobody', status: 404 },
  ],
  'delete /v1/members/{name}': [
    { path: '/v1/members/bob', status: 200, before: failing },
    { path: '/v1/members/nobody', status: 404 },
    { path: '/v1/members/bob', status: 409 },
  ],
  'get /v1/view': [{ path: '/v1/view', status: 200, before: failing }],
  'get /v1/changes': [{ path: '/v1/changes', status: 200, before: failing }],
  'post /v1/members/{name}/messages': [
    { path: '/v1/members/bob/messages', body: 'x', status: 202 },
    { path: '/v1/members/nobody/messages', body: 'x', status: 404 },
  ],
  'post /v1/members/{name}/ping': [
    { path: '/v1/members/bob/ping', status: 200 },
    { path: '/v1/members/bob/ping', status: 504, before: timingOut },
  ],
  'get /v1/self': [{ path: '/v1/self', status: 200 }],
  'put /v1/self/meta': [
    { path: '/v1/self/meta', body: 'x', status: 200 },
    { path: '/v1/self/meta', body: 'x', status: 412, headers: { 'if-match': '"0"' } },
    { path: '/v1/self/meta', body: 'x'.repeat(513), status: 413 },
  ],
  'post /v1/join': [
    { path: '/v1/join', body: '{"addresses":["a"]}', status: 200 },
    { path: '/v1/join', body: '{"addresses":["a"]}', status: 502, before: unreachable },
    { path: '/v1/join', body: '{', status: 400 },
  ],
  'post /v1/leave': [
    { path: '/v1/leave', status: 200 },
    { path: '/v1/leave', status: 502, before: stranding },
  ],
  'post /v1/broadcast': [{ path: '/v1/broadcast?wait', body: 'x', status: 202 }],
  'get /v1/topics': [{ path: '/v1/topics', status: 200 }],
  'post /v1/topics/{name}': [
    { path: '/v1/topics/room/1', body: '{"id":7}', status: 200 },
    { path: '/v1/topics/room/1', body: '{"id":', status: 400 },
  ],
  'get /v1/topics/{name}': [{ path: '/v1/topics/room/1', status: 200 }],
  'get /v1/overview': [
    { path: '/v1/overview?lists=locks,jobs&limit=5', status: 200 },
    { path: '/v1/overview?lists=claims', status: 400 },
  ],
  'get /v1/topic-rates': [{ path: '/v1/topic-rates', status: 200 }],
  'get /v1/limits/{limiter}/{key}': [
    { path: '/v1/limits/logins/ada', status: 200 },
    { path: '/v1/limits/login/ada', status: 404 },
  ],
  'delete /v1/limits/{limiter}/{key}': [
    { path: '/v1/limits/logins/?key=..', status: 200 },
    { path: '/v1/limits/logins/', status: 400 },
    { path: '/v1/limits/login/ada', status: 404 },
  ],
  'get /v1/maps/{map}': [{ path: '/v1/maps/flags', status: 200 }],
  'get /v1/maps/{map}/{key}': [
    { path: '/v1/maps/flags/mode', status: 200 },
    { path: '/v1/maps/flags/other', status: 404 },
  ],
  'put /v1/maps/{map}/{key}': [
    { path: '/v1/maps/flags/mode?ttl=1h', body: '"slow"', status: 200 },
    { path: '/v1/maps/flags/mode', body: 'slow', status: 400 },
  ],
  'delete /v1/maps/{map}/{key}': [
    { path: '/v1/maps/flags/mode', status: 200 },
    { path: '/v1/maps/flags/other', status: 404 },
  ],
  'get /v1/links': [{ path: '/v1/links', status: 200 }],
  'get /v1/owners': [{ path: '/v1/owners', status: 200 }],
  'get /v1/owners/{key}': [{ path: '/v1/owners/doc/1', status: 200 }],
  'post /v1/ask/{name}': [
    { path: '/v1/ask/stock?member=bob', body: '7', status: 200 },
    { path: '/v1/ask/stock?member=bob', status: 400, body: 'seven' },
    { path: '/v1/ask/stock?any', status: 404, before: askingFails('ERR_NO_HANDLER') },
    { path: '/v1/ask/stock?owner=7', status: 500, before: askingFails('ERR_HANDLER') },
    { path: '/v1/ask/stock?member=bob', status: 502, before: askingFails('ERR_MEMBER_GONE') },
    { path: '/v1/ask/stock?member=bob', status: 504, before: askingFails('ERR_TIMEOUT') },
  ],
  'get /v1/events': [{ path: '/v1/events', status: 200 }],
  'get /v1/keys': [
    { path: '/v1/keys', status: 200 },
    { path: '/v1/keys?reveal', status: 403 },
  ],
  'post /v1/keys': [{ path: '/v1/keys', body: `{"key":"${key}"}`, status: 200 }],
  'delete /v1/keys': [
    {
      path: '/v1/keys',
      body: `{"key":"${key}"}`,
      status: 200,
      before: (api) => api.agent.keys.add(key, false),
    },
    { path: '/v1/keys', body: `{"key":"${key}"}`, status: 404 },
  ],
  'get /v1/history': [
    { path: '/v1/history', status: 200, before: ({ history }) => history.sample() },
    { path: '/v1/history?since=now', status: 400 },
  ],
  'get /v1/spread': [
    { path: '/v1/spread?version=v1', status: 200, before: tracing },
    { path: '/v1/spread?version=v1', status: 404 },
  ],
  'get /v1/stats': [{ path: '/v1/stats', status: 200 }],
  'get /v1/config': [{ path: '/v1/config', status: 200 }],
  'get /metrics': [{ path: '/metrics', status: 200 }],
  'get /v1/export': [{ path: '/v1/export', status: 200, before: written }],
  'get /v1/sync': [
    { path: '/v1/sync?prefix=flags/', status: 200, isNative: true },
    { path: '/v1/sync?prefix=a:b/', status: 409, isNative: true, before: usingEveryMap },
    { path: '/v1/sync?confirm', status: 504, isNative: true, before: silentPeer },
  ],
  'post /v1/import': [
    {
      path: '/v1/import',
      body: '{"entries":[{"key":"a","base64":"aGk=","crc32":82002855}]}',
      status: 200,
    },
    {
      path: '/v1/import',
      body: '{"entries":[{"key":"a","base64":"aGk=","crc32":82002855}]}',
      status: 200,
      before: refusing('ERR_KV_FULL'),
    },
    {
      path: '/v1/import',
      body: '{"entries":[{"key":"a","base64":"aGo=","crc32":82002855}]}',
      status: 400,
    },
  ],
  'get /healthz': [{ path: '/healthz', status: 200 }],
  'get /readyz': [
    { path: '/readyz', status: 200 },
    { path: '/readyz', status: 503, before: diskRefuses },
  ],
  'get /v1/kv': [
    { path: '/v1/kv?limit=1', status: 200, before: written },
    { path: '/v1/kv?watch', status: 200 },
    { path: '/v1/kv?limit=none', status: 400 },
    { path: '/v1/kv', status: 503, before: copying },
  ],
  'get /v1/kv/{key}': [
    { path: '/v1/kv/a', status: 200, before: written },
    { path: '/v1/kv/a?watch', status: 200 },
    { path: '/v1/kv/a', status: 304, before: written, headers: { 'if-none-match': '*' } },
    { path: '/v1/kv/a', status: 404 },
    { path: '/v1/kv/a', status: 412, before: written, headers: { 'if-match': '"v0"' } },
    { path: '/v1/kv/a', status: 503, before: copying },
  ],
  'put /v1/kv/{key}': [
    { path: '/v1/kv/a/b', body: 'x', status: 200 },
    { path: '/v1/kv/flags/mode', body: 'slow', status: 409, before: flagged },
    { path: '/v1/kv/a', body: 'x', status: 413, headers: { 'content-length': '99999999' } },
    { path: '/v1/kv/a', status: 412, before: written, headers: { 'if-none-match': '*' } },
    { path: '/v1/kv/a', body: 'x', status: 503, before: refusing('ERR_KV_OVERLOAD') },
    { path: '/v1/kv/a', body: 'x', status: 504, before: refusing('ERR_KV_ACKS') },
    { path: '/v1/kv/a', body: 'x', status: 507, before: refusing('ERR_KV_FULL') },
  ],
  'delete /v1/kv/{key}': [
    { path: '/v1/kv/a', status: 200, before: written },
    { path: '/v1/kv/a', status: 404 },
    { path: '/v1/kv/a', status: 412, before: written, headers: { 'if-match': '"v0"' } },
    { path: '/v1/kv/a', status: 503, before: afterWrite('ERR_KV_OVERLOAD') },
    { path: '/v1/kv/a', status: 504, before: afterWrite('ERR_KV_ACKS') },
    { path: '/v1/kv/a', status: 507, before: afterWrite('ERR_KV_FULL') },
  ],
  'get /add': [{ path: '/add?key=a&val=x', status: 200 }],
  'get /get': [
    { path: '/get?key=a', status: 200 },
    { path: '/get?key=a', status: 200, before: written },
  ],
  'get /del': [{ path: '/del?key=a', status: 200 }],
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: { readonly schemas: Readonly<Record<string, unknown>> }
}
interface Operation {
  readonly responses: Readonly<Record<string, { readonly content?: Content }>>
}
type Content = Readonly<Record<string, { readonly schema: object }>>

const document = (await description()) as Document
const operations = Object.entries(document.paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({ name: `${method} ${path}`, operation })),
)

/** Builds a validator from a schema in the document, without using our own zod schemas. */
function checkOf(schema: object): z.ZodType {
  const text = JSON.stringify({ ...schema, $defs: document.components.schemas })
  return z.fromJSONSchema(
    JSON.parse(text.replaceAll('#/components/schemas/', '#/$defs/')) as Parameters<
      typeof z.fromJSONSchema
    >[0],
  )
}

async function bodyOf(response: Response, type: string): Promise<unknown> {
  if (type === 'text/event-stream') return undefined
  const text = await response.text()
  return /[/+]json$/.test(type) ? JSON.parse(text) : text
}

describe('The OpenAPI document', () => {
  test('has a sample request in this test file for each of its operations', () => {
    expect(Object.keys(samples).sort()).toEqual(operations.map(({ name }) => name).sort())
  })

  const tries = operations.flatMap(({ name, operation }) =>
    (samples[name] ?? []).map((sample) => ({ name, operation, ...sample })),
  )

  test.each(tries)(
    'matches the actual response of the operation $name to a request for $path (status $status)',
    async ({ name, operation, ...sample }) => {
      const { before, body, headers = {}, path, status } = sample
      await using store = sample.isNative ? await openNativeStore() : undefined
      const api = apiOf({
        list: new FakeMemberlist([memberOf('bob')], [new Uint8Array(16)]),
        store,
      })
      await before?.(api)
      const method = name.split(' ')[0] ?? ''
      const init = { headers, ...(body !== undefined && { body }) }
      const response = await api.call(method.toUpperCase(), path, init)
      expect(response.status).toBe(status)
      const said = operation.responses[String(status)] ?? operation.responses['default']
      const given = response.headers.get('content-type')?.split(';')[0]
      if (given === undefined || said?.content === undefined) {
        expect(await response.text()).toBe('')
        expect(given).toBeUndefined()
        return
      }
      expect(Object.keys(said.content)).toContain(given)
      const schema = said.content[given]?.schema ?? {}
      const content = await bodyOf(response, given)
      if (content !== undefined) checkOf(schema).parse(content)
      await response.body?.cancel().catch(() => {})
    },
  )

  test('lists only status codes that at least one sample request produces', () => {
    const unseen = operations.flatMap(({ name, operation }) =>
      Object.keys(operation.responses)
        .filter((status) => status !== 'default')
        .filter((status) => !samples[name]?.some((each) => String(each.status) === status))
        .map((status) => `${name} ${status}`),
    )
    expect(unseen).toEqual([])
  })
})
