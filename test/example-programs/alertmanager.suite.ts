// The example beside two real Alertmanagers on different hosts.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { SilenceWatcher } from '../../examples/alertmanager/member.ts'
import {
  createNetwork,
  defer,
  installDebian,
  Process,
  temporaryFolder,
  until,
} from '../support/index.ts'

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
  return {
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

it('has an address that both reach, and passes on every silence', async () => {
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
