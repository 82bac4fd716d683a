import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { installNpm, type Program, startProgram } from '../../support/index.ts'
import { slowIt } from '../../support/variants.ts'
import { createProject } from './project.ts'

const [INTERNAL, SERVER, CLIENT, PRODUCER, CONSUMER] = [0, 1, 2, 3, 4]
const ORDERS = 50
let web: Program
let stock: Program
let mail: Program
const spans = () => [web, stock, mail].flatMap(({ events }) => events)

beforeAll(async () => {
  const sdk = ['api@1', 'core@3', 'context-async-hooks@3', 'sdk-trace@3', 'sdk-metrics@3']
  const installed = await installNpm(
    'opentelemetry',
    '@opentelemetry/instrumentation-http@0.303',
    ...sdk.map((each) => `@opentelemetry/${each}`),
  )
  const project = await createProject(installed, ['@opentelemetry'])
  const env = { HEARSAY_KEY: randomBytes(32).toString('base64'), HEARSAY_BIND: '127.0.0.1' }
  const start = (role) =>
    startProgram(join(project, 'traced.mjs'), { cwd: project, env, args: [role] })
  stock = await start('stock')
  mail = await start('mail')
  web = await start('web')
})

it('OpenTelemetry records a separate trace for each concurrent HTTP request that passes through three processes', async () => {
  const port = await web.call('listen')
  const traceIds = Array.from({ length: ORDERS }, () => randomBytes(16).toString('hex'))
  const request = async (traceId, order) => {
    const headers = {
      traceparent: `00-${traceId}-${'1'.repeat(16)}-01`,
      baggage: `tenant=t${order}`,
    }
    expect(await (await fetch(`http://127.0.0.1:${port}/${order}`, { headers })).text()).toBe(
      'secret',
    )
  }
  await Promise.all(traceIds.map(request))
  await expect.poll(() => spans().length).toBe(8 * ORDERS)
  for (const [order, traceId] of traceIds.entries()) {
    const childrenOf = (spanId) =>
      spans()
        .filter((span) => span.traceId === traceId && span.parent === spanId)
        .map(({ name, kind, attributes, spanId }) => [
          name,
          kind,
          attributes,
          ...childrenOf(spanId),
        ])
    const at = (member, attributes) =>
      expect.objectContaining({ 'hearsay.member': member, ...attributes })
    const rpc = { 'rpc.system.name': 'hearsay', 'rpc.method': 'reserve' }
    const topic = { 'messaging.system': 'hearsay', 'messaging.destination.name': 'orders' }
    const claim = [
      'claim',
      INTERNAL,
      at('mail', { 'hearsay.claim.key': `mail:${order}`, 'hearsay.claim.won': true }),
    ]
    const own = ['send mail', INTERNAL, { order, tenant: `t${order}` }]
    const delivery = ['process orders', CONSUMER, at('mail', topic), claim, own]
    const publish = [
      'publish orders',
      PRODUCER,
      at('stock', { ...topic, 'hearsay.receivers': 1 }),
      delivery,
    ]
    const lock = ['lock', INTERNAL, at('stock', { 'hearsay.lock.name': `order:${order}` }), publish]
    const ask = ['reserve', CLIENT, at('web', rpc), ['reserve', SERVER, at('stock', rpc), lock]]
    expect(childrenOf('1'.repeat(16))).toEqual([['GET', SERVER, expect.anything(), ask]])
  }
  expect(JSON.stringify(spans())).not.toContain('secret')
})

it('the OpenTelemetry instrumentation exports the statistics as metrics', async () => {
  expect(await web.call('metrics')).toMatchObject({
    'hearsay.members': 3,
    'hearsay.requests.asked': ORDERS,
  })
  expect(await stock.call('metrics')).toMatchObject({
    'hearsay.requests.handled': ORDERS,
    'hearsay.messages.published': ORDERS,
    'hearsay.locks.acquired': ORDERS,
  })
  expect(await mail.call('metrics')).toMatchObject({
    'hearsay.messages.received': ORDERS,
    'hearsay.claims won': ORDERS,
  })
})

it('the OpenTelemetry instrumentation marks the spans of a failed request at both ends', async () => {
  await expect(web.call('ask', 'stock', 'fail')).rejects.toMatchObject({ mayHaveRun: true })
  expect(await web.event({ name: 'fail' })).toMatchObject({
    status: { code: 2 },
    attributes: { 'error.type': 'ERR_HANDLER', 'hearsay.may_have_run': true },
  })
  expect(await stock.event({ name: 'fail' })).toMatchObject({
    status: { code: 2, message: 'sold out' },
    attributes: { 'error.type': 'RangeError' },
  })
})

it("the OpenTelemetry instrumentation continues a request's trace in the producer of a stream", async () => {
  await web.call('produce')
  const names = ['chat', 'answers.start', 'answers.produce', 'generate']
  const chain = await Promise.all(names.map((name) => web.event({ name })))
  expect(chain.slice(1).map(({ parent }) => parent)).toEqual(
    chain.slice(0, -1).map(({ spanId }) => spanId),
  )
})

slowIt('a trace continues in another process when Sentry is the OpenTelemetry SDK', async () => {
  const installed = await installNpm('sentry', '@sentry/node@11', '@opentelemetry/api@1')
  const project = await createProject(installed, ['@sentry', '@opentelemetry'])
  const start = (name) => startProgram(join(project, 'sentry.mjs'), { cwd: project, args: [name] })
  const [callee, caller] = [await start('stock'), await start('web')]
  const traces = await Promise.all([1, 2].map((order) => caller.call('request', order)))
  expect(traces[0][0]).not.toBe(traces[1][0])
  for (const [index, [ours, theirs]] of traces.entries()) {
    const { traceId } = await callee.event({ order: index + 1 })
    expect([theirs, traceId]).toEqual([ours, ours])
  }
})

it('the OpenTelemetry instrumentation records no spans after it is stopped', async () => {
  await web.call('stop')
  const { length } = web.events
  await web.call('publish', 'orders', { order: 1_000 })
  const span = await mail.event(({ attributes }) => attributes.order === 1_000)
  expect(span.attributes.tenant).toBeUndefined()
  expect(web.events).toHaveLength(length)
})
