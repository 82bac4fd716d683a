// Our side of the benchmarks: hosts members in one plain Node process, with the same operations as
// bench/go. The first argument is the folder of the built library.
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

const { MemberLinks, Memberlist, lan } = await import(
  pathToFileURL(`${process.argv[2]}/index.js`).href
)

/** Members that answer, and do nothing by themselves. */
const quietSettings = {
  probeIntervalMs: 0,
  gossipIntervalMs: 0,
  // Not 0, with which a member gossips more of what it learns than it does by default.
  pushPullIntervalMs: 24 * 3_600_000,
}

const members = []
const links = []
let received = 0
/** When the first member saw each join, change and leave, by the machine's clock. */
const seenAt = new Map()
const lastSeenAt = new Map()
const nowMs = () => performance.timeOrigin + performance.now()
let watch
let watched

const operations = {
  async start({
    members: count,
    name,
    quiet,
    compression,
    key,
    retransmitMultiplier,
    stateBytes,
    witness,
    host,
    crashWatch = true,
  }) {
    const state = stateBytes && randomBytes(stateBytes)
    for (let index = 0; index < count; index++) {
      const member = await Memberlist.create({
        ...lan(),
        ...(quiet && quietSettings),
        ...(retransmitMultiplier && { retransmitMultiplier }),
        ...(key && { secretKey: Buffer.from(key, 'base64') }),
        ...(state && { delegate: { localState: () => state, mergeRemoteState: () => undefined } }),
        enableCompression: compression === true,
        crashWatch,
        name: name ?? `member-${`${index}`.padStart(4, '0')}`,
        bind: { host: host ?? '127.0.0.1', port: 0 },
      })
      member.on('message', () => received++)
      for (const kind of witness ? ['join', 'update', 'leave', 'fail'] : []) {
        member.on(kind, (event) => {
          const news = `${kind} ${event.member.name}`
          if (!seenAt.has(news)) seenAt.set(news, nowMs())
          lastSeenAt.set(news, nowMs())
        })
      }
      members.push(member)
    }
    return { addresses: members.map(({ bound }) => `${bound.host}:${bound.port}`) }
  },

  async openLinks() {
    await Promise.all(members.map(async (member) => links.push(await MemberLinks.open(member))))
    return {}
  },

  /** All join the target at once, and go on trying by themselves. */
  join({ target }) {
    // An attempt that fails, since the seed takes so many at a time, is repeated in the background.
    for (const member of members) member.join([target], { retry: true }).catch(() => undefined)
    return {}
  },

  async pull({ index, target }) {
    await members[index].join([target])
    return {}
  },

  counts() {
    let [fewest, most] = [Number.MAX_SAFE_INTEGER, 0]
    for (const member of members) {
      const { alive, suspect } = member.stats().members
      fewest = Math.min(fewest, alive + suspect)
      most = Math.max(most, alive + suspect)
    }
    return { fewest, most }
  },

  /** Answers when the first member sees exactly so many. */
  async untilCount({ count }) {
    const [member] = members
    while (member.members.length !== count) await new Promise((next) => member.once('event', next))
    return {}
  },

  /** The first member joins the target, changes its metadata or leaves. Answers when it began. */
  async tell({ kind, target }) {
    const [member] = members
    const atMs = nowMs()
    if (kind === 'join') await member.join([target])
    else if (kind === 'update') await member.updateMeta(kind)
    else await member.leave()
    return { atMs }
  },

  /** Waits until the first member has seen that news of that member, and answers when it did. */
  async seen({ kind, node }) {
    while (!seenAt.has(`${kind} ${node}`)) await sleep(100)
    return { atMs: seenAt.get(`${kind} ${node}`) }
  },

  /** When the first member last saw that member join and fail, or 0 if it never did. */
  lastSeen({ node }) {
    const at = (kind) => lastSeenAt.get(`${kind} ${node}`) ?? 0
    return { joinedAtMs: at('join'), failedAtMs: at('fail') }
  },

  /** Every member sends so many messages at once. Answers when all calls have ended. */
  async burst({ node, count, payload }) {
    const bytes = Buffer.from(payload, 'base64')
    const send = (member) => Array.from({ length: count }, () => member.sendReliable(node, bytes))
    await Promise.all(members.flatMap(send))
    return {}
  },

  /** Waits so long for so many messages, and answers how many have come since the last call. */
  async received({ count, seconds }) {
    const until = performance.now() + seconds * 1_000
    while (received < count && performance.now() < until) await sleep(2)
    const answer = { count: received }
    received = 0
    return answer
  },

  verdicts() {
    const sum = (of) => members.reduce((total, member) => total + of(member.stats()), 0)
    return {
      suspected: sum(({ protocol }) => protocol.probesFailed),
      streams: sum(({ streams }) => streams.accepted),
    }
  },

  cpu() {
    const { user, system } = process.cpuUsage()
    return { userUs: user, systemUs: system }
  },

  memory() {
    for (let round = 0; round < 3; round++) globalThis.gc()
    const { heapUsed, external } = process.memoryUsage()
    const pages = Number(readFileSync('/proc/self/statm', 'utf8').split(' ')[1])
    // `external` has what lies outside the heap but belongs to objects in it, array buffers included.
    return { rss: pages * 4096, heap: heapUsed + external }
  },

  /** Watches the event loop until `stalls`. */
  watch() {
    watched = { longestMs: 0, longestCpuMs: 0 }
    let [wallMs, cpuMs] = [performance.now(), cpuNow()]
    watch = setInterval(() => {
      const [wall, cpu] = [performance.now(), cpuNow()]
      const gapMs = wall - wallMs
      watched.longestMs = Math.max(watched.longestMs, gapMs)
      watched.longestCpuMs = Math.max(watched.longestCpuMs, Math.min(gapMs, cpu - cpuMs))
      wallMs = wall
      cpuMs = cpu
    }, 1)
    return {}
  },

  /**
   * The longest time that the loop stood still since `watch`, in milliseconds, by the clock and by
   * the CPU that this process used meanwhile: on a machine with other work the clock also counts the
   * time in which the process did not get the processor.
   */
  stalls() {
    clearInterval(watch)
    return watched
  },
}

function cpuNow() {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e3
}

const answer = (line) => process.stdout.write(`${JSON.stringify(line)}\n`)
answer({ result: { node: process.version } })
for await (const line of createInterface({ input: process.stdin })) {
  const { op, ...given } = JSON.parse(line)
  try {
    answer({ result: await operations[op](given) })
  } catch (error) {
    answer({ error: error.message })
  }
}
await Promise.all(links.map((each) => each[Symbol.asyncDispose]()))
await Promise.all(members.map((member) => member.shutdown()))
