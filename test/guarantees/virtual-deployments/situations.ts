// Rare situations for pinned plans. Their victims and times are written out, so that they do not
// depend on a lucky seed.
import type { Fleet } from './fleet.ts'
import { stepTogether } from './stalls.ts'

export const situations: Readonly<Record<string, (fleet: Fleet) => Promise<void>>> = {
  'holder blocks through a recovery': blockThroughRecovery,
  'waiter misses writes in long steps': missWritesInSteps,
  'one side of a split ends': endSideOfSplit,
}

/** The plan begins with one process, which therefore runs the singleton, and has a lease of 30 s. */
async function blockThroughRecovery(fleet: Fleet): Promise<void> {
  const blockMs = 20_000
  const [holder] = fleet.running
  const acceptor = fleet.start()
  await fleet.untilReady([acceptor])
  await fleet.world.advance(5_000)
  fleet.kill([acceptor], 'powerOff')
  fleet.start()
  await fleet.world.advance(2_000)
  fleet.troubles.push({ kind: 'block', victims: [holder] })
  fleet.noteStall(holder, 'block', blockMs)
  await holder.process.work(blockMs)
}

/** The plan has three processes, and a lease of 30 s. */
async function missWritesInSteps(fleet: Fleet): Promise<void> {
  const stepMs = 12_000
  const durationMs = 120_000
  const [{ cluster }, , busy] = fleet.running
  const until = fleet.now + durationMs
  stepTogether(fleet, [busy], stepMs, durationMs)
  while (fleet.now < until) {
    await cluster.lock('stock', () => cluster.map('stock').set('countedAt', fleet.now))
    await fleet.world.advance(2_000)
  }
}

/** The plan has three processes. Two of them confirm each other's writes, and stop before the heal. */
async function endSideOfSplit(fleet: Fleet): Promise<void> {
  const [survivor, ...side] = fleet.running
  fleet.troubles.push({ kind: 'other', victims: [survivor] })
  const heal = fleet.cut((...ends) => ends.includes(survivor.process))
  await fleet.world.advance(30_000)
  await Promise.all(side.map((each) => fleet.stop(each)))
  heal()
}
