import { ageText } from '@hearsay/input/duration'
import { lacksDescriptors } from '@hearsay/kv/internal'
import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import { namesText } from '../../output/names-text.ts'
import { steps } from './advice.ts'
import { mismatchVerdicts } from './mismatch-verdicts.ts'
import { infoOf, type Snapshot, verdict } from './snapshot.ts'

/**
 * A member's clock is reported as wrong if it differs from the median of all clocks by more than
 * this, plus the error of the measurement.
 */
const clockMs = 5_000

/**
 * Returns the verdicts (diagnosed faults) that follow directly from the members' reports, such as a
 * name conflict, a wrong clock or a full store.
 */
export function selfReports(snapshot: Snapshot): VerdictJson[] {
  return [
    ...nameConflicts(snapshot),
    ...mismatchVerdicts(snapshot),
    ...withoutUdp(snapshot),
    ...stuck(snapshot),
    ...clocks(snapshot),
    ...stores(snapshot),
    ...goExampleWriters(snapshot),
    ...deleted(snapshot),
    ...copies(snapshot),
  ]
}

/**
 * Returns one verdict for each duplicate name, whether the refused process or the other members
 * report it.
 */
function nameConflicts(snapshot: Snapshot): VerdictJson[] {
  const taken = [...snapshot.reports].flatMap(([name, { nameTakenBy }]) => {
    const why = `The cluster knows only the process at ${nameTakenBy}. The second process cannot join until the first is gone.`
    return nameTakenBy === undefined ? [] : [{ name, why, sinceMs: undefined }]
  })
  const heard = [...snapshot.reports.values()].flatMap(({ namesakes }) =>
    namesakes.map(({ at, name, sinceMs }) => {
      return { name, why: `One of them is at ${at}. Names must be unique.`, sinceMs }
    }),
  )
  const all = [...taken, ...heard]
  return [...new Set(all.map(({ name }) => name))].map((name) => {
    const reported = all.filter((each) => each.name === name)
    const about = {
      code: 'name-conflict' as const,
      text: `Two processes are called ${name}.`,
      why: reported[0]?.why ?? '',
      members: [name],
      steps: steps.name(),
    }
    const ages = reported.flatMap(({ sinceMs }) => sinceMs ?? [])
    return verdict(snapshot, about, {
      agree: reported.length,
      ...(ages.length > 0 && { sinceMs: Math.max(...ages) }),
    })
  })
}

function withoutUdp(snapshot: Snapshot): VerdictJson[] {
  const reported = [...snapshot.reports].flatMap(([observer, { tcpOnly }]) =>
    tcpOnly.map(({ name, sinceMs }) => ({ pair: [observer, name], name, sinceMs })),
  )
  const all = [...new Set(reported.map(({ name }) => name))].sort()
  // If UDP is blocked at member A, the others report A as TCP-only. But A gets no acks over UDP
  // either, and reports all of them. So if exactly one member is involved in every report, blame
  // only that member.
  const inAll = all.filter((name) => reported.every(({ pair }) => pair.includes(name)))
  const members = inAll.length === 1 ? inAll : all
  const [first] = members
  if (first === undefined) return []
  const about = {
    code: 'udp-blocked' as const,
    text: `${namesText(members)} ${members.length === 1 ? 'answers' : 'answer'} over TCP, but not over UDP.`,
    why: 'A firewall or a full line drops the packets. Gossip uses TCP instead, which costs more connections. Go members cannot do that, and notice a crash late.',
    members,
    steps: steps.oneWay(first, infoOf(snapshot, first)),
  }
  const observers = new Set(reported.map(({ pair }) => pair[0]))
  const sinceMs = Math.max(...reported.map((each) => each.sinceMs))
  return [verdict(snapshot, about, { agree: observers.size, sinceMs })]
}

function stuck(snapshot: Snapshot): VerdictJson[] {
  return [...snapshot.members].flatMap(([name, info]) =>
    info.isStuck
      ? verdict(snapshot, {
          code: 'stuck',
          text: `The main thread of ${name} does not answer.`,
          why: 'Its gossip thread answers, but the application is blocked. Other processes have taken over its keys.',
          members: [name],
          steps: steps.stuck(name, info),
        })
      : [],
  )
}

function clocks(snapshot: Snapshot): VerdictJson[] {
  const all = [...snapshot.clocks.values()].map(({ aheadMs }) => aheadMs).sort((a, b) => a - b)
  const median = all[Math.floor(all.length / 2)] ?? 0
  const off = [...snapshot.clocks].flatMap(([name, { aheadMs, errorMs }]) => {
    const byMs = aheadMs - median
    return Math.abs(byMs) > clockMs + errorMs ? [{ name, byMs }] : []
  })
  if (off.length === 0) return []
  // With only two clocks, there is no way to tell which one is wrong.
  const isKnown = all.length > 2
  const members = isKnown ? off.map(({ name }) => name) : [...snapshot.clocks.keys()]
  const [{ byMs } = { byMs: 0 }] = off
  const by = ageText(Math.round(Math.abs(byMs) / 1_000) * 1_000)
  const names = namesText(members)
  const text = !isKnown
    ? `The clocks of ${names} differ by ${by}.`
    : off.length === 1
      ? `The clock of ${names} is ${by} ${byMs > 0 ? 'ahead' : 'behind'}.`
      : `The clocks of ${names} are off.`
  const about = {
    code: 'clock' as const,
    text,
    why:
      'Keys with a time to live may end too early or too late there. ' +
      (isKnown
        ? 'Writes are safe, because the store orders them by the clocks of the others.'
        : 'If both write the same key, the older value may win.'),
    members,
    steps: steps.clock(members[0] ?? '', infoOf(snapshot, members[0])),
  }
  return [verdict(snapshot, about, { agree: all.length - members.length })]
}

function stores(snapshot: Snapshot): VerdictJson[] {
  return [...snapshot.reports].flatMap(([name, { store, isDataGone }]) =>
    store === undefined || isDataGone === true
      ? []
      : verdict(snapshot, {
          code: 'store',
          text: `The store of ${name} takes no writes.`,
          why: store.text,
          members: [name],
          steps: store.isFull
            ? steps.storeFull()
            : lacksDescriptors(store.text)
              ? steps.localFailure()
              : steps.store(store.path, infoOf(snapshot, name)),
        }),
  )
}

function goExampleWriters(snapshot: Snapshot): VerdictJson[] {
  const lists = [...snapshot.reports.values()].map((report) => report.goExampleWriters ?? [])
  const members = [...new Set(lists.flat())].sort()
  if (members.length === 0) return []
  const about = {
    code: 'store-wire' as const,
    text: `${namesText(members)} ${members.length === 1 ? 'shares' : 'share'} no keys with the agents.`,
    why: "These keys are written on the Go example's wire. The agents use their own by default, so each side ignores the other's writes.",
    members,
    steps: steps.storeWire(),
  }
  return [verdict(snapshot, about, { of: 1 })]
}

function deleted(snapshot: Snapshot): VerdictJson[] {
  return [...snapshot.reports].flatMap(([name, { isDataGone }]) =>
    isDataGone === true
      ? verdict(snapshot, {
          code: 'data-gone',
          text: `Somebody deleted the data directory of ${name}, or files in it are missing or damaged.`,
          why: 'It keeps running, but loses its keys and values when it stops.',
          members: [name],
          steps: steps.dataGone(name, infoOf(snapshot, name)),
        })
      : [],
  )
}

function copies(snapshot: Snapshot): VerdictJson[] {
  return [...snapshot.reports].flatMap(([name, { copyOf }]) =>
    copyOf === undefined
      ? []
      : verdict(snapshot, {
          code: 'degraded',
          subject: 'data-copy',
          text: `${name} runs alone on a copy of another agent's data directory.`,
          why: `The original, ${copyOf}, was still running, so the copy did not join its cluster. They share no writes.`,
          members: [name],
          steps: steps.dataCopy(),
        }),
  )
}

/** Returns a verdict for each flapping member. Reports from overloaded observers are ignored. */
export function flapping(snapshot: Snapshot): VerdictJson[] {
  const reports = [...snapshot.reports].filter(([, { overloadMs }]) => overloadMs === undefined)
  const names = new Set(reports.flatMap(([, each]) => each.flapping.map(({ name }) => name)))
  return [...names].flatMap((name) => {
    const reported = reports.flatMap(([observer, { flapping }]) =>
      flapping.filter((each) => each.name === name).map((each) => ({ observer, ...each })),
    )
    const times = Math.max(...reported.map((each) => each.times))
    const sinceMs = Math.max(...reported.map((each) => each.sinceMs))
    const by = reported.length === 1 ? `, by ${reported[0]?.observer} alone` : ''
    const about = {
      code: 'flaps' as const,
      text: `${name} comes and goes.`,
      why: `It was suspected or declared failed ${times} times in ten minutes${by}, and came back each time. Packets are lost, or its process stops for seconds, or it restarts.`,
      members: [name],
      steps: steps.flaps(name, infoOf(snapshot, name)),
    }
    return snapshot.members.has(name)
      ? verdict(snapshot, about, { agree: reported.length, sinceMs })
      : []
  })
}
