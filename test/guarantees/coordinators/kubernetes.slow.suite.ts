import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { createServer, request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { type KubernetesOptions, kubernetes } from 'hearsay/kubernetes'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { keepsPromises } from '../promises/on-engine.ts'
import { floodUntilLogged } from './backoff.ts'
import { ACCOUNTS, startKubernetes } from './local-kubernetes.ts'
import { addressOf, checkOutage, network, startReplica, untilTogether } from './replicas.ts'
import { conforms, connect, firstClaim, job, never, patiently, unique } from './support.ts'

const LEASES = '/apis/coordination.k8s.io/v1/namespaces/shop/leases'
let server: Awaited<ReturnType<typeof startKubernetes>>
const coordinator = (options?: KubernetesOptions) => kubernetes({ ...server.access, ...options })
const pod = (host: string) => ({ name: 'web', host, port: 7946, signal: never() })
const lock = (holder: string) => [{ name: 'lock', holder }]

beforeAll(async () => {
  server = await startKubernetes(network.gateway)
  // A new Role takes effect a moment later.
  const open = () => coordinator().connect({ app: 'shop', warn: console.warn })
  await (await vi.waitFor(open, patiently)).close()
})

function addSlice(service: string, hosts: string[], more: object = {}) {
  return server.admin('POST', '/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices', {
    metadata: { name: unique(), labels: { 'kubernetes.io/service-name': service } },
    addressType: 'IPv4',
    endpoints: hosts.map((host) => ({ addresses: [host], conditions: { ready: false } })),
    ...more,
  })
}

/** Passes requests on to the real server, unless `statusFor` answers them. It can shift the date. */
async function proxy(
  statusFor: (request: IncomingMessage) => number | false,
  shiftMs = 0,
  refusal: OutgoingHttpHeaders = { 'retry-after': '1' },
) {
  const cert = readFileSync(server.access.caFile)
  const key = readFileSync(join(server.folder, 'apiserver.key'))
  const front = createServer({ cert, key }, (incoming, outgoing) => {
    const status = statusFor(incoming)
    if (status) return void outgoing.writeHead(status, refusal).end()
    const { method, headers, url = '' } = incoming
    const passed = request(server.access.url + url, { method, headers, ca: cert }, (answer) => {
      const date = new Date(Date.now() + shiftMs).toUTCString()
      answer.pipe(outgoing.writeHead(Number(answer.statusCode), { date }))
    })
    incoming.pipe(passed.on('error', () => outgoing.destroy()))
  })
  await once(front.listen(0, network.gateway), 'listening')
  onTestFinished(() => front.close().closeAllConnections())
  return `https://${network.gateway}:${(front.address() as AddressInfo).port}`
}

describe('the Kubernetes coordinator, as a lease store,', () =>
  conforms(() => coordinator({ leaseMs: 5_000 }), 4_000))
describe('with the Kubernetes coordinator, the guarantees in the guides hold:', () =>
  keepsPromises(() => coordinator()))

it('the Kubernetes coordinator lists the permissions that are missing', async () => {
  await server.admin('POST', ACCOUNTS, { metadata: { name: 'plain' } })
  const tokenFile = server.write('plain', await server.tokenOf('plain'))
  await expect
    .poll(() => connect(coordinator({ tokenFile })).catch(String))
    .toMatch(/needs a Role in the namespace shop that lets it get leases, .* list endpointslices/)
})

it('the Kubernetes coordinator rejects an API server with an untrusted certificate', async () => {
  const caFile = server.write('other.crt', rootCertificates[0])
  await expect(firstClaim(coordinator({ caFile }))).rejects.toThrow('is not trusted')
})

it('the Kubernetes coordinator picks up a rotated token', async () => {
  const rotate = async () => server.write('rotated', await server.tokenOf('hearsay-coordinator'))
  const { leases } = await connect(coordinator({ tokenFile: await rotate() }), unique(), vi.fn())
  server.write('rotated', 'expired')
  await expect(leases.claim(job, never())).rejects.toThrow("refuses the service account's token")
  await rotate()
  expect(await leases.claim({ ...job, ttlMs: Number.POSITIVE_INFINITY }, never())).toBe(true)
})

it('the Kubernetes coordinator backs off from a server that refuses its token, and logs that', async () => {
  const [warn, refusal] = [vi.fn(), { isOn: false, count: 0 }]
  const url = await proxy(() => refusal.isOn && ++refusal.count > 0 && 401)
  const { leases } = await connect(coordinator({ url }), unique(), warn)
  const since = performance.now()
  refusal.isOn = true
  await floodUntilLogged(leases, warn, /keep failing\. Kubernetes refuses the service account/)
  expect(refusal.count).toBeLessThan(25 + (performance.now() - since) / 50)
  refusal.isOn = false
  await expect.poll(() => leases.claim(job, never())).toBe(true)
})

it('the Kubernetes coordinator waits as long as Retry-After says when it gets an HTTP 429', async () => {
  const times: number[] = []
  const url = await proxy(({ url }) => url === LEASES && times.push(performance.now()) === 1 && 429)
  expect(await firstClaim(coordinator({ url }))).toBe(true)
  expect(times[1] - times[0]).toBeGreaterThan(900)
})

it('the Kubernetes coordinator leaves an API server that is shutting down, without waiting for Retry-After', async () => {
  const [open, draining] = [new Set(), new Set()]
  const statusFor = ({ socket }: IncomingMessage) => open.add(socket) && draining.has(socket) && 429
  const url = await proxy(statusFor, 0, { 'retry-after': '3600', connection: 'close' })
  const { leases } = await connect(coordinator({ url, leaseMs: 600_000 }), unique())
  const requests = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => ({ name, holder: 'one' }))
  const [grant] = await leases.acquire(requests, never())
  for (const socket of open) draining.add(socket)
  expect(await leases.renew([{ ...requests[0], token: 0n, ...grant }], never())).toEqual([true])
  expect(await leases.claim(job, never())).toBe(true)
})

it("the Kubernetes coordinator finds the Service that selects its pod, and lists that Service's pods with their gossip ports, even if they are not ready", async () => {
  const { discovery } = await connect(coordinator())
  await addSlice('other', ['192.0.2.9'])
  await expect(discovery.lookup(pod('192.0.2.1'))).rejects.toThrow('selects this pod (192.0.2.1)')
  await addSlice('web', ['192.0.2.1'], { ports: [{ name: 'http', port: 80 }] })
  await addSlice('web', ['192.0.2.2'], { ports: [{ name: 'tcp-gossip', port: 7000 }] })
  await addSlice('web', ['2001:db8::1'], { addressType: 'IPv6' })
  await addSlice('web', [])
  const pods = ['192.0.2.1:7946', '192.0.2.2:7000']
  expect((await discovery.lookup(pod('192.0.2.1'))).toSorted()).toEqual(pods)
  expect(await discovery.lookup(pod('2001:db8::1'))).toEqual(['[2001:db8::1]:7946'])
  const named = await connect(coordinator(), 'web')
  expect((await named.discovery.lookup(pod('192.0.2.9'))).toSorted()).toEqual(pods)
})

it('listing EndpointSlices reads all pages, and starts again after an HTTP 410', async () => {
  for (let host = 1; host <= 254; host++) await addSlice('large', [`198.51.100.${host}`])
  let continued = 0
  const url = await proxy(({ url = '' }) => url.includes('continue=') && ++continued === 1 && 410)
  const { discovery } = await connect(coordinator({ url, service: 'large' }))
  expect(await discovery.lookup(pod('192.0.2.1'))).toHaveLength(254)
  expect(continued).toBe(2)
})

it.each([
  [
    'does not take over a valid lease when the clocks of two API servers differ by 12 s',
    -12_000,
    false,
  ],
  ['needs only one attempt to take a lease that expired a minute ago', -60_000, true],
])('the Kubernetes coordinator %s', async (_, shiftMs, isTaken) => {
  const app = unique()
  const url = await proxy(() => false, shiftMs)
  const behind = await connect(coordinator({ url, leaseMs: 5_000 }), app)
  const { leases } = await connect(coordinator(), app)
  expect(await behind.leases.acquire(lock('one'), never())).not.toEqual([undefined])
  expect((await leases.acquire(lock('two'), never()))[0] !== undefined).toBe(isTaken)
})

it('the Kubernetes coordinator keeps a Lease after a controller adds a label to it, and needs only one request for each later renewal', async () => {
  const requests: unknown[] = []
  const url = await proxy(
    ({ method, url = '' }) => url.includes('/leases/') && !requests.push(method) && 0,
  )
  const app = unique()
  const { leases } = await connect(coordinator({ url }), app)
  const lease = { ...lock('one')[0], token: 0n, ...(await leases.acquire(lock('one'), never()))[0] }
  const objectOf = async () =>
    JSON.parse(await server.admin('GET', LEASES)).items.find(
      ({ metadata }) => metadata.annotations?.['hearsay/app'] === app,
    )
  const object = await objectOf()
  object.metadata.labels.team = 'shop'
  await server.admin('PUT', `${LEASES}/${object.metadata.name}`, object)
  expect(await leases.renew([lease], never())).toEqual([true])
  requests.length = 0
  expect([await leases.renew([lease], never()), requests]).toEqual([[true], ['PUT']])
  expect((await objectOf()).metadata.labels.team).toBe('shop')
  await leases.release(lease, never())
  expect(await objectOf()).toBeUndefined()
})

it("the Kubernetes coordinator preserves a Lease's owner reference and finalizer, and the released Lease is still available at once", async () => {
  const app = unique()
  const { leases } = await connect(coordinator(), app)
  const lease = { ...lock('one')[0], token: 0n, ...(await leases.acquire(lock('one'), never()))[0] }
  const objectOf = async () =>
    JSON.parse(await server.admin('GET', LEASES)).items.find(
      ({ metadata }) => metadata.annotations?.['hearsay/app'] === app,
    )
  const object = await objectOf()
  const path = `${LEASES}/${object.metadata.name}`
  const added = {
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: 'web' }],
    finalizers: ['example.com/audit'],
  }
  await server.admin('PUT', path, { ...object, metadata: { ...object.metadata, ...added } })
  expect(await leases.renew([lease], never())).toEqual([true])
  await leases.release(lease, never())
  const [next] = await leases.acquire(lock('two'), never())
  expect(next?.token).toBeGreaterThan(lease.token)
  expect((await objectOf()).metadata).toMatchObject(added)
})

it('the Kubernetes coordinator treats each namespace as a separate store with its own identity', async () => {
  await server.admin('POST', '/api/v1/namespaces', { metadata: { name: 'staging' } })
  const staging = { namespace: 'staging', tokenFile: server.write('admin', 'admin') }
  const all = await Promise.all([{}, {}, staging].map((each) => connect(coordinator(each), 'shop')))
  const read = () => Promise.all(all.map(async ({ registry }) => await registry?.read(never())))
  const [one, two, other] = await read()
  expect([one?.id === two?.id, one?.id === other?.id]).toEqual([true, false])
  expect(other?.location).toContain('the namespace staging at')
  await all[0].registry?.setEstablished(true, never())
  expect((await read()).map((each) => each?.isEstablished)).toEqual([true, true, false])
})

it('the Kubernetes coordinator finds the IPv6-only Service of a dual-stack pod', async () => {
  execFileSync('ip', ['address', 'add', '2001:db8::77/128', 'dev', 'lo'])
  await addSlice('six', ['2001:db8::77', '2001:db8::78'], { addressType: 'IPv6' })
  const { discovery } = await connect(coordinator())
  expect(await discovery.lookup(pod('192.0.2.77'))).toEqual([
    '[2001:db8::77]:7946',
    '[2001:db8::78]:7946',
  ])
})

it.each([
  ['without looking for others', 12, { join: [] }, []],
  ['while it looks for others', 13, {}, ['discovery-failed', 'joining']],
])(
  'a Kubernetes Job that no Service selects can win claims %s',
  async (_, number, cluster, codes) => {
    const app = unique()
    await (await connect(coordinator(), app)).registry?.setEstablished(true, never())
    const variables = { HEARSAY_LABEL: app, HEARSAY_BOOTSTRAP_TIMEOUT_MS: '600000' }
    const task = await startReplica(number, variables, { kubernetes: server.access, cluster })
    expect(await task.call('claim', 'report')).toBe(true)
    await untilTogether([task], () => codes)
  },
)

it('the Kubernetes coordinator does not bring back a Lease that was deleted', async () => {
  const { leases } = await connect(coordinator())
  const [grant] = await leases.acquire(lock('one'), never())
  await server.admin('DELETE', LEASES)
  expect(await leases.renew([{ ...lock('one')[0], token: 0n, ...grant }], never())).toEqual([false])
})

it("the Kubernetes coordinator deletes old claims, and keeps recent ones and other programs' Leases", async () => {
  await server.admin('POST', LEASES, { metadata: { name: 'foreign' } })
  const past = await connect(coordinator({ url: await proxy(() => false, -3_600_000) }))
  await past.leases.claim({ ...job, name: 'old claim' }, never())
  await past.leases.claim({ ...job, name: 'recent claim', ttlMs: 3_599_000 }, never())
  await connect(coordinator())
  await expect.poll(() => server.admin('GET', LEASES)).not.toContain('old claim')
  expect(await server.admin('GET', LEASES)).toMatch(/"foreign".*recent claim/s)
})

it('pods form a cluster, get no claims or locks while the API server hangs, and recover afterwards', async () => {
  await addSlice('pods', [10, 11].map(addressOf))
  const options = { kubernetes: { ...server.access, leaseMs: 5_000 } }
  const start = (number: number, index: number) =>
    startReplica(number, {}, { ...options, clockOffsetMs: index * 3_600_000 })
  await checkOutage(await Promise.all([10, 11].map(start)), 'Kubernetes', async () => {
    server.apiServer.signal('SIGSTOP')
    return () => server.apiServer.signal('SIGCONT')
  })
})
