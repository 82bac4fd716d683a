// The replicated map in three processes: writes, reads, and writes that wait for both others.
//   node bench/map.mjs
//   node bench/map.mjs --library ../other/packages/memberlist/dist     in turn with another checkout
import { buildLibrary } from './support/build.mjs'
import { cpuOf, startChild } from './support/child.mjs'
import { median, Report, readFlags, whole } from './support/report.mjs'

const TITLE = 'The replicated map in three processes'
const { library, ...flags } = readFlags(TITLE, {
  writes: [100_000, 'keys of 100 bytes'],
  turns: [5, 'turns'],
})
const report = new Report(TITLE, flags, {
  writes: `${whole(flags.writes)} keys of 100 bytes at one process, 1,000 at a time, until all three have them; in memory`,
  figures: `medians of ${flags.turns} turns`,
})
const builds = [{ name: 'hearsay', folder: buildLibrary(), turns: [] }]
if (library !== undefined) builds.push({ name: 'the other build', folder: library, turns: [] })
for (let turn = 0; turn < flags.turns; turn++) {
  for (const { folder, turns } of builds) turns.push(await measure(folder))
}
report.table(
  ['', 'writes/s', "writer's CPU, us", 'of all three', 'reads/s', 'one with acks: 2, ms'],
  builds.map(({ name, turns }) => {
    report.keep(name, turns)
    const of = (key) => median(turns.map((each) => each[key]))
    return [
      name,
      ...['writes', 'writerUs', 'allUs', 'reads'].map((key) => whole(of(key))),
      of('ackedMs').toFixed(2),
    ]
  }),
)
report.finish()

async function measure(folder) {
  const start = (...join) =>
    startChild(new URL('support/map-member.mjs', import.meta.url), [folder, ...join])
  const writer = await start()
  const all = [writer, await start(writer.about), await start(writer.about)]
  const spread = async (keys) => {
    await writer.call('write', { ...keys, atOnce: 1_000 })
    await Promise.all(all.slice(1).map((each) => each.call('read', keys)))
  }
  await spread({ prefix: 'first/', count: 20_000 })
  const keys = { prefix: 'key/', count: flags.writes }
  const [writerCpu, allCpu] = [await cpuOf([writer]), await cpuOf(all)]
  const result = {
    writes: await perSecond(() => spread(keys)),
    writerUs: (((await cpuOf([writer])) - writerCpu) * 1_000_000) / keys.count,
    allUs: (((await cpuOf(all)) - allCpu) * 1_000_000) / keys.count,
    reads: await perSecond(() => all[1].call('read', keys)),
    ackedMs: median(
      await writer.call('write', { prefix: 'acked/', count: 2_000, atOnce: 1, acks: 2 }),
    ),
  }
  await Promise.all(all.map((each) => each.end()))
  return result
}

async function perSecond(work) {
  const from = performance.now()
  await work()
  return (flags.writes * 1_000) / (performance.now() - from)
}
