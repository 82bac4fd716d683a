import { splitList, splitPairs } from '@hearsay/input'
import { clusterSettings } from 'hearsay/internal'
import { expect, test } from 'vitest'
import { readAddress } from '../../src/configuration/address.ts'
import { readMetadata } from '../../src/configuration/agent-flags.ts'
import { readKey } from '../../src/configuration/key.ts'
import { readSettings } from '../../src/configuration/settings.ts'

const ofToolkit = (environment: Record<string, string>) =>
  clusterSettings({ app: 'shop', logger: false, insecure: true }, environment)
const key = Buffer.alloc(32, 255).toString('base64')

test.each([key, `${key},${'a1'.repeat(16)}`, key.replaceAll('/', '_'), ` ${key}`])(
  'HEARSAY_KEY=%s means the same to an agent and to joinCluster',
  (given) => {
    expect(ofToolkit({ HEARSAY_KEY: given }).keys).toEqual(splitList(given).map(readKey))
  },
)

test.each(['zone=b', 'zone=b,rack=7', 'text=a=b', '{"zone":"b","rack":7}'])(
  'HEARSAY_META=%s means the same to an agent and to joinCluster',
  (given) => {
    const bytes = readMetadata(splitPairs(given)) ?? new Uint8Array(0)
    expect(ofToolkit({ HEARSAY_META: given }).meta).toEqual(
      JSON.parse(Buffer.from(bytes).toString()),
    )
  },
)

test.each(['10.0.0.5', '10.0.0.5:7000', '[::1]:7000', '::1'])(
  'HEARSAY_BIND=%s means the same to an agent and to joinCluster',
  (given) => {
    const { hosts, port } = ofToolkit({ HEARSAY_BIND: given })
    expect({ host: hosts[0], port }).toEqual(readAddress(given))
  },
)

test('HEARSAY_SET means the same to an agent and to joinCluster', () => {
  const given = 'probeIntervalMs=500,gossipVerifyIncoming=false'
  const { settings } = ofToolkit({ HEARSAY_SET: given })
  expect(settings).toEqual(readSettings(splitList(given)))
})
