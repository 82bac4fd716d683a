// The commands find the application wherever it finds itself.
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { buildLastRelease } from '../../compatibility/upgrade/release.ts'
import { startKubernetes } from '../../guarantees/coordinators/local-kubernetes.ts'
import { LocalMongodb } from '../../guarantees/coordinators/local-mongodb.ts'
import { LocalMysql } from '../../guarantees/coordinators/local-mysql.ts'
import {
  createNetwork,
  hearsayOf,
  Process,
  startMember,
  startPostgres,
  temporaryFolder,
  until,
} from '../../support/index.ts'
import { holdImport, shellOn } from './shell.ts'

const locksAt = (place) => shellOn(place)('locks', '-o', 'ndjson')

it('the inspection commands need no environment variables to find a local application when they run in its folder', async () => {
  const cwd = temporaryFolder()
  writeFileSync(join(cwd, 'package.json'), '{ "name": "shop" }')
  const place = { cwd, env: { TMPDIR: temporaryFolder() } }
  expect(await locksAt(place)).toMatchObject({
    code: 3,
    text: expect.stringContaining('No process of "shop"'),
  })
  const holder = await (await startMember(place)).run(holdImport, 1)
  expect(await locksAt(place)).toMatchObject({ code: 0, rows: [{ name: 'import', holder }] })
  const lost = await locksAt({ ...place, cwd: '/' })
  expect(lost).toMatchObject({ code: 3, text: expect.stringContaining('HEARSAY_LABEL') })
})

it('an inspection command skips a dead address, reads a member of the last release, and leaves the cluster when interrupted', async () => {
  const checkout = await buildLastRelease()
  const network = await createNetwork()
  const [dead, here, there] = network.hosts(3)
  network.publish([here, there])
  const url = (await startPostgres()).url.replace('127.0.0.1', network.gateway)
  const env = { HEARSAY_COORDINATOR: url }
  const members = [
    await startMember({ host: here, env }),
    await startMember({ host: there, env, checkout, options: { name: 'old' } }),
  ]
  const holder = await members[0].run(holdImport, 2)
  dead.drop()
  network.zone.hosts['shop.internal'].unshift(dead.address)
  const answer = await locksAt({ host: here })
  expect(answer).toMatchObject({ code: 0, rows: [{ name: 'import', holder }] })
  expect(answer.text).not.toContain('No answer from')
  const wrongKey = await locksAt({
    host: here,
    env: { HEARSAY_KEY: Buffer.alloc(32).toString('base64') },
  })
  expect(wrongKey).toMatchObject({ code: 3 })

  // It waits for a blocked process, so it is certain to be a member when the signal comes.
  const seen = members[0].events.length
  const blocked = members[1].run(() =>
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20_000),
  )
  const waiting = new Process([...hearsayOf(), 'locks', '--timeout', '60s'], { host: here })
  await until('it has joined', () => members[0].events.length > seen)
  expect(await waiting.stop('SIGINT')).toBe(130)
  await blocked
  for (const member of members) {
    await until('the visitors have gone', () =>
      member.run((cluster) => cluster.members.length === 2),
    )
    expect(member.events.filter(({ type }) => type === 'fail')).toEqual([])
  }
})

it("the inspection commands find an application's pods through Kubernetes", async () => {
  const network = await createNetwork()
  const hosts = network.hosts(2)
  const { access, admin } = await startKubernetes(network.gateway)
  await admin('POST', '/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices', {
    metadata: { name: 'shop', labels: { 'kubernetes.io/service-name': 'shop' } },
    addressType: 'IPv4',
    endpoints: hosts.map(({ address }) => ({ addresses: [address] })),
  })
  // A suite has a /run of its own.
  const account = '/run/secrets/kubernetes.io/serviceaccount'
  mkdirSync(account, { recursive: true })
  cpSync(access.tokenFile, `${account}/token`)
  cpSync(access.caFile, `${account}/ca.crt`)
  writeFileSync(`${account}/namespace`, 'shop')
  const env = {
    HEARSAY_JOIN: undefined,
    HEARSAY_COORDINATOR: 'kubernetes',
    KUBERNETES_SERVICE_HOST: network.gateway,
    KUBERNETES_SERVICE_PORT: '6443',
  }
  // A new Role takes effect a moment later.
  const start = (host) => until('a pod starts', () => startMember({ host, env }).catch(() => false))
  const [member] = await Promise.all(hosts.map(start))
  const holder = await member.run(holdImport, 2)
  expect(await locksAt({ host: hosts[1], env })).toMatchObject({
    code: 0,
    rows: [{ name: 'import', holder }],
  })
})

it.each([
  ['MariaDB', (host) => LocalMysql.create('MariaDB', host)],
  ['MongoDB', (host) => LocalMongodb.create(1, host)],
])("the inspection commands find an application's processes through %s", async (_name, start) => {
  const network = await createNetwork()
  const host = network.host()
  const env = { HEARSAY_JOIN: undefined, HEARSAY_COORDINATOR: (await start(network.gateway)).url }
  const holder = await (await startMember({ host, env })).run(holdImport, 1)
  expect(await locksAt({ host, env })).toMatchObject({
    code: 0,
    rows: [{ name: 'import', holder }],
  })
})
