import { expect, it, onTestFinished } from 'vitest'
import { clusterSettings } from '../../src/config/settings.ts'
import { createTestNetwork } from '../../src/testing.ts'

const key = Buffer.alloc(32, 1).toString('base64')

function recorder() {
  const infos = []
  const warnings = []
  return { infos, warnings, info: (text) => infos.push(text), warn: (text) => warnings.push(text) }
}

async function start(options) {
  const network = createTestNetwork()
  onTestFinished(() => network.close())
  const logger = recorder()
  const cluster = await network.join({ ...options, logger })
  return { ...logger, report: await cluster.ask(cluster.self.name, 'hearsay:sees', null) }
}

it.each(['gossipVerifyIncoming', 'gossipVerifyOutgoing'])(
  'when a process has a gossip key but %s is off, it logs a warning and tells `hearsay doctor` that it allows plaintext',
  async (name) => {
    const { infos, warnings, report } = await start({ key, settings: { [name]: false } })
    expect(warnings).toEqual([expect.stringContaining(`${name} is off`)])
    expect(infos).toEqual([expect.stringContaining('; with a key that is not enforced)')])
    expect(report.allowsPlaintext).toBe(true)
  },
)

it('a process tells `hearsay keys` the ids of its gossip keys, in their order', async () => {
  const { report } = await start({ key: [key, Buffer.alloc(16).toString('base64')] })
  // The first 8 bytes of what `sha256sum` prints for each key.
  expect(report.keyIds).toEqual(['72cd6e8422c407fb', '374708fff7719dd5'])
})

it.each([
  ['encrypted', { key }],
  ['without a key', { settings: { gossipVerifyIncoming: false } }],
])(
  'a process logs "%s" as its encryption status at startup, and does not warn',
  async (text, options) => {
    const { infos, warnings, report } = await start(options)
    expect(warnings).toEqual([])
    expect(infos).toEqual([expect.stringContaining(`; ${text})`)])
    expect(report.allowsPlaintext).toBe(false)
  },
)

it.each([
  [{ suspicionMultiplier: 6 }, 'gossipVerifyIncoming=false', 1],
  [{ suspicionMultiplier: 6 }, '', 0],
  [undefined, 'suspicionMultiplier=6', 0],
])(
  'given the `settings` option %j and HEARSAY_SET=%s, a process uses only one of the two and logs %i warnings',
  (settings, text, count) => {
    const logger = recorder()
    const read = clusterSettings({ app: 'shop', settings, logger }, { HEARSAY_SET: text })
    expect(read.settings).toEqual({ suspicionMultiplier: 6 })
    expect(
      logger.warnings.filter((each) => each.startsWith('HEARSAY_SET is ignored')),
    ).toHaveLength(count)
  },
)
