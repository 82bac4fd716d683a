// Rare situations for pinned plans. Their victims and times are written out, so that they do not
// depend on a lucky seed.
import { LOCK } from './checkers/locks.ts'
import { LINK_PORT } from './faults.ts'
import type { Fleet, Replica } from './fleet.ts'
import { TICK_MS } from './outages.ts'
import { refusals } from './refusals.ts'
import { stepTogether } from './stalls.ts'

export const situations: Readonly<Record<string, (fleet: Fleet) => Promise<void>>> = {
  'holder blocks while the other host is replaced': blockThroughReplacement,
  'waiter misses writes in long steps': missWritesInSteps,
  'one side of a split ends': endSideOfSplit,
  'all holders stop without links': stopWithoutLinks,
  'newcomers join the smaller side': growSmallerSide,
  'a host returns to one of two': returnToOneOfTwo,
  'two of three hosts vanish': loseTwoHosts,
  'a move begins behind a split': moveBehindSplit,
  'a long job runs in a move': workInMove,
  'the old process is paused in a move': pauseInMove,
  'a tunnel stays down': dropTunnel,
  'lock call waits on a full line': askOnFullLine,
  'holder leaves during a long job': leaveDuringJob,
  'one of two stops beside a busy holder': stopBesideBusyHolder,
  'two processes wake together': wakeTogether,
  'a process pauses after three suspensions': pauseAfterSuspensions,
}

/** The plan begins with one process, which therefore runs the singleton, and has a lease of 30 s. */
async function blockThroughReplacement(fleet: Fleet): Promise<void> {
  const blockMs = 20_000
  const [holder] = fleet.running
  const other = fleet.start()
  await fleet.untilReady([other])
  await fleet.world.advance(5_000)
  fleet.kill([other], 'powerOff')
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

/** A deploy replaces all processes while no link reaches the old ones. */
async function stopWithoutLinks(fleet: Fleet): Promise<void> {
  const old = fleet.running
  await fleet.world.advance(10_000)
  fleet.troubles.push({ kind: 'firewall', victims: old })
  for (const { process } of old) {
    const { machine } = process
    machine.forgetConnections()
    for (const ports of [machine.filteredPorts, machine.filteredOutboundPorts]) ports.add(LINK_PORT)
  }
  await fleet.untilReady([fleet.start()])
  for (const each of old) await fleet.stop(each)
}

/** The plan has three processes. One is cut off, and two new ones start beside it. */
async function growSmallerSide(fleet: Fleet): Promise<void> {
  const [lone, ...others] = fleet.running
  const far: unknown[] = others.map(({ process }) => process)
  fleet.troubles.push({ kind: 'other', victims: [lone] })
  const heal = fleet.cut((from, to) => far.includes(from) !== far.includes(to))
  await fleet.world.advance(10_000)
  await fleet.untilReady([fleet.start(), fleet.start()])
  await fleet.world.advance(20_000)
  heal()
}

/** The plan has three processes. One is cut off, and another dies shortly before the heal. */
async function returnToOneOfTwo(fleet: Fleet): Promise<void> {
  const [away, dying] = fleet.running
  fleet.troubles.push({ kind: 'other', victims: [away] })
  const heal = fleet.cut((...ends) => ends.includes(away.process))
  await fleet.world.advance(30_000)
  fleet.kill([dying], 'powerOff')
  await fleet.world.advance(3_000)
  heal()
}

/** It ends when the survivor has declared the others failed. */
async function loseTwoHosts(fleet: Fleet): Promise<void> {
  fleet.kill(fleet.running.slice(1), 'powerOff')
  await fleet.world.advance(20_000)
}

/** The plan has two processes on the default store. The first on the coordinator reaches neither. */
async function moveBehindSplit(fleet: Fleet): Promise<void> {
  const old = fleet.running
  fleet.store = 'named'
  const newcomer = fleet.start()
  fleet.troubles.push({ kind: 'other', victims: [newcomer] })
  const heal = fleet.cut((...ends) => ends.includes(newcomer.process))
  await fleet.world.advance(70_000)
  await Promise.all(old.map((each) => fleet.stop(each)))
  heal()
}

/** The plan has one process, on the default store or the vote. Returns it once its successor runs. */
async function beginMove(fleet: Fleet): Promise<Replica> {
  const [old] = fleet.running
  fleet.store = old.store === 'vote' ? 'default' : 'named'
  await fleet.untilReady([fleet.start()])
  return old
}

/** The successor asks for the lock under which the old process works. */
async function workInMove(fleet: Fleet): Promise<void> {
  const old = await beginMove(fleet)
  fleet.emit('batch', old, 10_000)
  await fleet.world.advance(10_000)
  await fleet.stop(old)
}

/** The old process wakes beside its successor, which has declared it failed. */
async function pauseInMove(fleet: Fleet): Promise<void> {
  const pauseMs = 30_000
  const old = await beginMove(fleet)
  await fleet.world.advance(3_000)
  fleet.troubles.push({ kind: 'pause', victims: [old] })
  fleet.noteStall(old, 'pause', pauseMs)
  old.process.pause(pauseMs)
  await fleet.world.advance(pauseMs + 10_000)
  await fleet.stop(old)
}

/** The plan has two processes, which take each other for crashed. */
async function dropTunnel(fleet: Fleet): Promise<void> {
  const durationMs = 30_000
  const [victim] = fleet.running
  fleet.troubles.push({ kind: 'other', victims: [victim] })
  const heal = refusals['tunnel restarts'](fleet, victim, durationMs)
  await fleet.world.advance(durationMs)
  heal?.()
}

/**
 * The plan has three processes, each on a line of 2,000 kbit/s for each peer. While the first holds
 * the lock, the second asks for it, and its place in the queue is held up on its full line.
 */
async function askOnFullLine(fleet: Fleet): Promise<void> {
  const { world, running } = fleet
  const [holder, sender, overtaker] = running
  fleet.isUnderLoad = false
  await world.advance(10_000)
  const line = world.network.lines[sender.process.machine.index]?.up
  if (line === undefined) throw new Error(`${sender.id} is not behind a line.`)
  const written = sender.cluster.map('bulk').set(sender.id, 'x'.repeat(1_000_000))
  await world.advance(1_500)
  const held = holder.cluster.lock(LOCK, () => world.advance(1_700))
  await world.advance(500)
  // The links have adapted to the full rate, so a line that slows down has a long backlog.
  line.kbitPerSecond /= 8
  callLock(fleet, sender)
  await world.advance(1_000)
  callLock(fleet, overtaker)
  await world.advance(500)
  line.kbitPerSecond *= 8
  await Promise.all([written, held, world.advance(10_000)])
}

/** The job under the lock takes longer than the default `drainTimeoutMs`. */
async function leaveDuringJob(fleet: Fleet): Promise<void> {
  const [holder] = fleet.running
  fleet.emit('batch', holder, 40_000)
  await fleet.world.advance(1_000)
  await fleet.stop(holder)
}

/** The plan has two processes, and a lease of 30 s. */
async function stopBesideBusyHolder(fleet: Fleet): Promise<void> {
  const durationMs = 70_000
  const [holder, other] = fleet.running
  stepTogether(fleet, [holder], 9_500, durationMs)
  await fleet.world.advance(1_000)
  await fleet.stop(other)
  fleet.start()
  await fleet.world.advance(durationMs)
}

/**
 * The plan has two processes. Once the first has paused, the limiter's checker starts takes at the
 * second, which pauses too while those takes wait for the first.
 */
async function wakeTogether(fleet: Fleet): Promise<void> {
  const until = fleet.now + 3_000
  fleet.troubles.push({ kind: 'pause', victims: fleet.running })
  for (const each of fleet.running) {
    fleet.noteStall(each, 'pause', until - fleet.now)
    each.process.pause(until - fleet.now)
    await fleet.world.advance(TICK_MS - (fleet.now % TICK_MS) + 1)
  }
  await fleet.world.advance(until - fleet.now)
}

/**
 * The plan has four processes. Three are suspended in turn, and each just misses one of TCP's
 * retransmissions, which come after 0.2, 0.6, 1.4 and 3 s. So the connections between those three
 * are still held up when the fourth pauses, and the limiter's checker starts takes at them.
 */
async function pauseAfterSuspensions(fleet: Fleet): Promise<void> {
  const [owner, ...callers] = fleet.running
  const stall = (victim: Replica, how: 'pause' | 'suspend', durationMs: number): Promise<void> => {
    fleet.troubles.push({ kind: how, victims: [victim] })
    fleet.noteStall(victim, how, durationMs)
    victim.process[how](durationMs)
    return fleet.world.advance(durationMs + 1)
  }
  fleet.isUnderLoad = false
  for (const [index, durationMs] of [1_450, 650, 250].entries()) {
    const victim = callers[index]
    for (const { process } of callers.filter((each) => each !== victim)) {
      process.node.requests.send(victim.process.name, '', new Uint8Array(0))
    }
    await stall(victim, 'suspend', durationMs)
  }
  fleet.isUnderLoad = true
  await stall(owner, 'pause', 1_000)
}

/** The lock checker calls `lock` in every process that wakes. */
function callLock(fleet: Fleet, replica: Replica): void {
  fleet.emit('woke', replica, fleet.now)
}
