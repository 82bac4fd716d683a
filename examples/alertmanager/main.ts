import { setTimeout as pause } from 'node:timers/promises'
import { quit, readArguments } from '../command-line.ts'
import { tlsFiles } from '../tls-files.ts'
import { Alertmanager } from './alertmanager.ts'
import { SilenceWatcher } from './member.ts'
import type { Silence } from './silence.ts'

const HOUR_MS = 3_600_000

const usage = `usage: npm run example alertmanager -- [--peer HOST:9094] [options]
Shows the silences of an Alertmanager cluster, and mutes an alert.

  --peer HOST:PORT   a member of the cluster; without one, it starts an Alertmanager to try it on
  --mute job=backup  makes a silence for an hour, instead of showing silences until Ctrl-C
  --bind IP          the address at which the cluster reaches this process
  --tls FOLDER       tls.crt, tls.key and ca.crt, for --cluster.tls-config`
const given = readArguments(usage, {
  peer: { type: 'string' },
  mute: { type: 'string' },
  bind: { type: 'string' },
  tls: { type: 'string' },
})

function show({ matchers, endsAt, createdBy, comment }: Silence, isExpired: boolean): void {
  const time = endsAt.toISOString().slice(0, 16).replace('T', ' ')
  const end = `${isExpired ? 'expired' : 'until'} ${time}`
  console.log(`silence ${matchers.join(' ')} ${end} UTC, by ${createdBy}: ${comment}`)
}

if (given.peer !== undefined) {
  const options = { bind: given.bind, tls: tlsFiles(given.tls) }
  const watcher = await SilenceWatcher.join(given.peer, show, options).catch(quit)
  if (given.mute === undefined) {
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => watcher.leave())
  } else {
    try {
      watcher.silence(given.mute, HOUR_MS, 'muted by a Node process')
    } catch (error) {
      console.error((error as Error).message)
      process.exitCode = 2
    }
    await watcher.leave()
  }
} else {
  const alertmanager = await Alertmanager.start().catch(quit)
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
