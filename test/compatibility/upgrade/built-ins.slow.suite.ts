// 0.16 turned a URL or a Temporal value into its text, and has no way to refuse a value that it
// cannot read. So it must get that text from this release too, and never a missing field.
import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { freePort, root, startMember, until } from '../../support/index.ts'
import { buildLastRelease } from './release.ts'

const texts = ['2030-01-02T03:04:05Z', 'PT1.5S', 'https://a.example/']
const asTexts = texts.map((text) => `String ${text}`)
const asThemselves = ['Instant', 'Duration', 'URL'].map((type, index) => `${type} ${texts[index]}`)

it('A URL or Temporal value arrives as itself at this release, and as text at the last', async () => {
  const address = `127.0.0.1:${await freePort()}`
  const env = { HEARSAY_KEY: randomBytes(32).toString('base64'), HEARSAY_JOIN: address }
  const start = async (name, checkout, bind = '127.0.0.1:0') => {
    const member = await startMember({
      env: { ...env, HEARSAY_BIND: bind },
      options: { name },
      checkout,
    })
    await member.run(async (cluster) => {
      globalThis.seen = {}
      globalThis.see = (way, values) => {
        globalThis.seen[way] = values?.map((each) => `${each.constructor.name} ${each}`)
      }
      cluster.handle('see', (values) => globalThis.see('request', values))
      cluster.topic('values').subscribe((values) => globalThis.see('message', values))
      await cluster.topic('values').ready()
    })
    return member
  }
  const sender = await start('sender', root, address)
  const [current, last] = [
    await start('current', root),
    await start('last', await buildLastRelease()),
  ]

  await sender.run(async (cluster, [time, , link]) => {
    const duration = Temporal.Duration.from({ milliseconds: 1_500 })
    const values = [Temporal.Instant.from(time), duration, new URL(link)]
    cluster.handle('values', () => values)
    cluster.presence('values').track('key', values)
    await cluster.map('values').set('key', values)
    await cluster.streams('values').start('key', function* () {
      yield values
    })
    await cluster.topic('values').publish(values)
    for (const to of ['current', 'last']) await cluster.ask(to, 'see', values)
  }, texts)

  const ways = ['message', 'request', 'response', 'map', 'presence', 'stream']
  for (const [member, expected] of [
    [current, asThemselves],
    [last, asTexts],
  ]) {
    const seen = await until('the values arrive in every way', () =>
      member.run(async (cluster, ways) => {
        const { see, seen } = globalThis
        see('response', await cluster.ask('sender', 'values'))
        see('map', cluster.map('values').get('key'))
        see('presence', cluster.presence('values').list()[0]?.metas[0])
        for await (const { data } of await cluster.streams('values').read('key'))
          see('stream', data)
        return ways.every((way) => seen[way] !== undefined) && seen
      }, ways),
    )
    expect(seen).toEqual(Object.fromEntries(ways.map((way) => [way, expected])))
  }
})
