// The example beside two real Alertmanagers on different hosts.
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { SilenceWatcher } from '../../../examples/alertmanager/member.ts'
import { newSilence, silencesIn } from '../../../examples/alertmanager/silence.ts'
import {
  createNetwork,
  defer,
  installDebian,
  ON_BUILD,
  Process,
  root,
  run,
  temporaryFolder,
  until,
} from '../../support/index.ts'

async function startAlertmanager(address, host, ...flags) {
  const folder = temporaryFolder()
  const configuration = join(folder, 'configuration.yml')
  writeFileSync(configuration, 'route:\n  receiver: nobody\nreceivers:\n  - name: nobody\n')
  const command = [
    await installDebian('prometheus-alertmanager'),
    `--config.file=${configuration}`,
    `--storage.path=${folder}`,
    `--cluster.advertise-address=${address}:9094`,
    // Only gossip may bring a silence.
    '--cluster.pushpull-interval=1h',
    ...flags,
  ]
  new Process(command, { host })
  const url = (path) => `http://${address}:9093/api/v2/${path}`
  const get = async (path) => (await fetch(url(path))).json()
  await until('its API answers', () => get('status').catch(() => undefined))
  const amtool = [join(dirname(command[0]), 'amtool'), `--alertmanager.url=http://${address}:9093`]
  return {
    get,
    amtool: (...words) => run([...amtool, ...words]),
    peers: async () => (await get('status')).cluster.peers,
    silences: async () => (await get('silences')).length,
    silence: (comment) =>
      fetch(url('silences'), {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({
          matchers: [{ name: 'job', value: comment, isRegex: false }],
          startsAt: new Date().toISOString(),
          endsAt: new Date(Date.now() + 3_600_000).toISOString(),
          createdBy: 'test',
          comment,
        }),
      }),
  }
}

it('the Alertmanager example advertises an address that both peers reach, and relays every silence', async () => {
  const network = await createNetwork()
  const host = network.host()
  const near = await startAlertmanager(network.gateway, undefined)
  const far = await startAlertmanager(host.address, host, `--cluster.peer=${network.gateway}:9094`)
  await until('they are a cluster', async () => (await near.peers()).length === 2)

  const heard = []
  const watchers = []
  for (const peer of ['127.0.0.1', 'localhost', host.address, host.address]) {
    const watcher = await SilenceWatcher.join(`${peer}:9094`, ({ comment }) => heard.push(comment))
    defer(() => watcher.leave())
    watchers.push(watcher)
  }
  for (const each of [near, far]) {
    await until('it sees four watchers, none of them on loopback', async () => {
      const peers = await each.peers()
      return peers.length === 6 && peers.every(({ address }) => address.startsWith(network.subnet))
    })
  }

  for (let count = 1; count <= 20; count++) {
    await near.silence(`job-${count}`)
    await until(`silence ${count} arrives`, async () => (await far.silences()) === count, 10_000)
  }
  await until('each watcher has heard all', () => heard.length === 80)

  watchers[0].silence('job=backup', 60_000, 'right before leaving')
  await watchers[0].leave()
  for (const each of [near, far])
    await until('it is muted', async () => (await each.silences()) === 21)
  expect(new Set(heard).size).toBe(21)
})

const example = (...flags) =>
  new Process(
    [
      process.execPath,
      ...ON_BUILD,
      'examples/alertmanager/main.ts',
      '--peer',
      '127.0.0.1:9094',
      ...flags,
    ],
    { cwd: root },
  )

it('the Alertmanager example accepts a --mute matcher in the same format that it prints, and shows each change made with amtool', async () => {
  const { amtool, get } = await startAlertmanager('127.0.0.1')
  await amtool('alert', 'add', 'Failed', 'job=backup')
  const watching = example()
  const [muting, refused] = ['job="backup"', 'job=~back.*'].map((each) => example('--mute', each))
  expect([await muting.ended, await refused.ended]).toEqual([0, 2])
  expect(refused.stderr).toMatch(/^Cannot mute [^\n]+\n$/)
  await until('it is muted', async () => (await get('alerts'))[0].status.state === 'suppressed')
  await watching.printed('job="backup" until')

  const add = (...words) => amtool('silence', 'add', '--author=ann', '--comment=why', ...words)
  const id = await add('job=deploy')
  await watching.printed('job="deploy" until')
  await amtool('silence', 'update', '--end=2099-01-02T03:04:00Z', id)
  await watching.printed('job="deploy" until 2099-01-02 03:04 UTC')
  await amtool('silence', 'expire', id)
  await watching.printed('job="deploy" expired')

  const odd = String.raw`job="a \"b\", c\\d 备份"`
  await add('--duration=3s', odd)
  await watching.printed(`${odd} expired`)
  expect(silencesIn(newSilence(odd, 1, ''))[0].matchers).toEqual([odd])
  expect(watching.lines.filter((line) => line.includes('deploy'))).toHaveLength(3)
})

it.each(['job', 'job=', 'job=""', 'job!=a', 'job=~"a"', "job='a'", 'a=b,c=d', 'a="b" c="d"'])(
  'the Alertmanager example refuses to mute %s, which is not one label with one value',
  (label) => expect(() => newSilence(label, 1, '')).toThrow('Cannot mute'),
)
