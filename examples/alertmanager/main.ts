// Shows the silences of an Alertmanager cluster, and mutes an alert:
//
//   npm run example alertmanager                                 starts an Alertmanager to try it on
//   npm run example alertmanager -- --peer 127.0.0.1:9094        shows silences until Ctrl-C
//   npm run example alertmanager -- --peer … --mute job=backup   makes one for an hour
//   npm run example alertmanager -- --peer … --tls FOLDER        for --cluster.tls-config
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { tlsFiles } from '../tls-files.ts'
import { Alertmanager } from './alertmanager.ts'
import { SilenceWatcher } from './member.ts'
import type { Silence } from './silence.ts'

const HOUR_MS = 3_600_000

const { values: given } = parseArgs({
  options: {
    peer: { type: 'string' },
    mute: { type: 'string' },
    bind: { type: 'string' },
    tls: { type: 'string' },
    once: { type: 'boolean', default: false },
  },
})

function show({ matchers, endsAt, createdBy, comment }: Silence): void {
  const until = endsAt.toISOString().slice(11, 16)
  console.log(`silence ${matchers.join(' ')} until ${until} UTC, by ${createdBy}: ${comment}`)
}

if (given.peer !== undefined) {
  const options = { bind: given.bind, tls: tlsFiles(given.tls) }
  const watcher = await SilenceWatcher.join(given.peer, show, options)
  if (given.mute === undefined) {
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => watcher.leave())
  } else {
    watcher.silence(given.mute, HOUR_MS, 'muted by a Node process')
    await watcher.leave()
  }
} else {
  const alertmanager = await Alertmanager.start()
  const watcher = await SilenceWatcher.join(alertmanager.peer, show)
  console.log(`This process is a member: Alertmanager sees ${await alertmanager.peers()}.\n`)

  console.log('Somebody mutes job="deploy" on the page of Alertmanager:')
  await alertmanager.silence('deploy', 'we deploy')
  await pause(1_000)

  await alertmanager.fire('backup')
  console.log(`\nAn alert fires for job="backup": ${await alertmanager.state('backup')}`)
  watcher.silence('job=backup', HOUR_MS, 'the disk is being replaced')
  while ((await alertmanager.state('backup')) !== 'suppressed') await pause(100)
  console.log('This process mutes it by gossip:  suppressed')

  await watcher.leave()
  await alertmanager.stop()
}
