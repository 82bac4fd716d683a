// Many users online: what a new process waits for, and what a rolling restart and a crash show.
//   node bench/presence.mjs
import { setTimeout as sleep } from 'node:timers/promises'
import { startChild } from './support/child.mjs'
import { median, Report, readFlags, whole } from './support/report.mjs'

const TITLE = 'Presence with many users'
const GRACE_MS = 5_000
const flags = readFlags(TITLE, { members: [10, 'processes'], each: [10_000, 'keys of each'] })
const count = flags.members * flags.each
const report = new Report(TITLE, flags, {
  online: `${whole(count)} keys over ${flags.members} processes on one machine; one more watches`,
  restart: 'a new process joins, an old one gets SIGTERM, and its users go to the new one',
})
const start = () => startChild(new URL('support/presence-member.mjs', import.meta.url), [])
const watcher = await start()
const members = []
for (let share = 0; share < flags.members; share++) {
  members.push(await start())
  await members[share].call('track', { share, count: flags.each })
}
await Promise.all([watcher, ...members].map((each) => each.call('sees', { count })))

for (const [share, old] of members.entries()) {
  members[share] = await start()
  await old.end('SIGTERM')
  await members[share].call('track', { share, count: flags.each })
  await sleep(2_000)
}
await sleep(GRACE_MS)
const changes = await watcher.call('sees', { count })
const joinMs = members.map(({ about }) => about.ms)
const fewest = Math.min(...members.map(({ about }) => about.online))

await members.pop().end()
const crashedAt = performance.now()
await watcher.call('sees', { count: count - flags.each })
const goneMs = performance.now() - crashedAt
await Promise.all([watcher, ...members].map((each) => each.end('SIGTERM')))

report.say(
  `  a new process joins and lists them in ${whole(median(joinMs))} ms, at most ${whole(Math.max(...joinMs))}; it had at least ${whole(fewest)}`,
)
report.say(`  keys that came or went in a restart of all: ${whole(changes)}`)
report.say(
  `  after SIGKILL its keys went in ${whole(goneMs)} ms, of which ${whole(GRACE_MS)} are graceMs`,
)
report.keep('presence', { joinMs, fewest, changes, goneMs })
report.finish()
