// What earlier releases have stored opens whole in this checkout.
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { startKubernetes } from '../../guarantees/coordinators/local-kubernetes.ts'
import { sql } from '../../guarantees/coordinators/support.ts'
import {
  type Agent,
  hearsayOf,
  run,
  startAgent,
  startPostgres,
  temporaryFolder,
} from '../../support/index.ts'
import { IS_ALL, slowIt } from '../../support/variants.ts'
import { buildLastRelease } from './release.ts'
import { type Access, fixtureOf, KEYS, LEASES_PATH, readRecord, releasesWith } from './stored.ts'
import { expectLeases } from './stored-leases.ts'

let kubernetes: Awaited<ReturnType<typeof startKubernetes>>
beforeAll(async () => {
  if (IS_ALL) kubernetes = await startKubernetes('127.0.0.1')
})

// The release 0.15.0 has the files of 0.16.0, and the tables of 0.14.0.
const releases = releasesWith('keys.ndjson').filter((release) => IS_ALL || release !== '0.15.0')

// The releases take turns, since the fixtures and the servers have fixed ports.
describe.each(releases)('With data written by release %s,', (release) => {
  const fixture = (name: string) => fixtureOf(release, name)
  const read = (name: string) => readFileSync(fixture(name), 'utf8')

  /** An export has every key, byte and expiry time. */
  async function expectKeys(agent: Agent) {
    for (const [key, value] of Object.entries(KEYS)) {
      expect(await (await agent.fetch(`/v1/kv/${key}`)).text()).toBe(value)
    }
    const exported = await run([...hearsayOf(), 'kv', 'export', '--http', agent.http])
    expect(entriesOf(exported)).toEqual(entriesOf(read('keys.ndjson')))
  }

  /** A record that was not found would be created anew, and would not be established. */
  async function expectRecord(coordinator: Access) {
    if (release === '0.2.0') return
    const record = await readRecord(coordinator)
    const { id } = await readRecord(coordinator, await buildLastRelease())
    expect(record).toMatchObject({ id, isEstablished: true })
  }

  it.concurrent('an agent loads its values, its gossip key and its peers from the data directory', async () => {
    const folder = temporaryFolder()
    cpSync(fixture('agent'), folder, { recursive: true })
    const keyring = ['--keyring-file', join(temporaryFolder(), 'keyring.json')]
    cpSync(fixture('agent/keyring.json'), keyring[1])
    await startAgent(['--name', 'peer', '--bind', '127.0.0.1:7950', ...keyring])
    const agent = await startAgent(['--name', 'kept', '--data-dir', folder])
    expect(await agent.event({ event: 'joined' })).toMatchObject({ reached: 1 })
    await expectKeys(agent)
  })

  it.concurrent('`kv import` accepts the export file', async () => {
    const agent = await startAgent()
    await run([...hearsayOf(), 'kv', 'import', fixture('keys.ndjson'), '--http', agent.http])
    await expectKeys(agent)
  })

  it.concurrent("PostgreSQL's tables keep their claims, leases, tokens and identity", async () => {
    const { url } = await startPostgres()
    await sql(url, read('postgres.sql'))
    // The leases become as young as they were, and the tokens larger than the clock would make them.
    await sql(
      url,
      `UPDATE hearsay_leases SET token = 2 * token,
      expires_at = now() + CASE WHEN holder IS NULL THEN interval '0' ELSE interval '1 hour' END
      WHERE isfinite(expires_at)`,
    )
    const [{ token }] = await sql(url, 'SELECT token FROM hearsay_leases WHERE holder IS NULL')
    // This role may neither create nor alter tables.
    await sql(
      url,
      `CREATE ROLE app LOGIN; REVOKE CREATE ON SCHEMA public FROM PUBLIC;
      GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO app`,
    )
    const coordinator = { postgres: url.replace('postgres@', 'app@') }
    await expectRecord(coordinator)
    const holder = await expectLeases(coordinator)
    expect(await holder.call('tryLock', 'released')).toBeGreaterThan(BigInt(token as string))
  })

  slowIt('Kubernetes Lease objects keep their claims, leases and store identity', async () => {
    const { access, admin } = kubernetes
    await admin('DELETE', LEASES_PATH)
    for (const lease of JSON.parse(read('leases.json'))) {
      await admin('POST', LEASES_PATH, asYoungAsItWas(lease))
    }
    await expectRecord({ kubernetes: access })
    await expectLeases({ kubernetes: access })
  })
})

function asYoungAsItWas({ metadata, spec }) {
  if (spec.renewTime === undefined) return { metadata, spec }
  const ageSeconds = Math.floor((Date.now() - Date.parse(spec.renewTime)) / 1_000)
  const expires = String(Number(metadata.labels['hearsay/expires']) + ageSeconds)
  return {
    metadata: { ...metadata, labels: { ...metadata.labels, 'hearsay/expires': expires } },
    spec: { ...spec, renewTime: new Date().toISOString().replace('Z', '000Z') },
  }
}

function entriesOf(exported: string) {
  const lines = exported.trim().split('\n').slice(1, -1)
  return lines
    .map((line) => JSON.parse(line))
    .map(({ key, base64, expiresAt }) => [key, base64, expiresAt])
}
