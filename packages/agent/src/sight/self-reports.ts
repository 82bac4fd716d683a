import { ageText } from '../output/age.ts'
import { namesText, steps } from './advice.ts'
import { figureOf, type Picture, verdict } from './picture.ts'
import type { Said } from './said.ts'
import type { VerdictJson } from './schemas.ts'

/** Clocks that differ by less need nobody's attention. */
const clockMs = 5_000

export function selfReports(picture: Picture): VerdictJson[] {
  return [
    ...namesTwice(picture),
    ...strangers(picture),
    ...withoutUdp(picture),
    ...stuck(picture),
    ...clocks(picture),
    ...stores(picture),
    ...unreadableStores(picture),
    ...deleted(picture),
  ]
}

/** One verdict for each name, whoever says so: the process that lost it, or the others. */
function namesTwice(picture: Picture): VerdictJson[] {
  const taken = [...picture.said].flatMap(([name, { nameTakenBy }]) => {
    const why = `The members know only the one at ${nameTakenBy}. The other one is not in the cluster until that one is gone.`
    return nameTakenBy === undefined ? [] : [{ name, why, sinceMs: undefined }]
  })
  const heard = [...picture.said.values()].flatMap(({ namesakes }) =>
    namesakes.map(({ at, name, sinceMs }) => {
      return { name, why: `One of them is at ${at}. Names must be unique.`, sinceMs }
    }),
  )
  const all = [...taken, ...heard]
  return [...new Set(all.map(({ name }) => name))].map((name) => {
    const told = all.filter((each) => each.name === name)
    const about = {
      code: 'name-conflict' as const,
      text: `Two processes are called ${name}.`,
      why: told[0]?.why ?? '',
      members: [name],
      steps: steps.name(),
    }
    const ages = told.flatMap(({ sinceMs }) => sinceMs ?? [])
    return verdict(picture, about, {
      agree: told.length,
      ...(ages.length > 0 && { sinceMs: Math.max(...ages) }),
    })
  })
}

type Stranger = Said['strangers'][number]

function membersAt({ members }: Picture, { host, ports }: Stranger): string[] {
  return [...members].flatMap(([name, figure]) =>
    figure.host === host && ports.includes(figure.port) ? [name] : [],
  )
}

/** Members that are there and talk, but in a way that the others cannot read: they do not hang. */
export function unreadableMembers(picture: Picture): ReadonlySet<string> {
  const told = [...picture.said.values()].flatMap(({ strangers }) => strangers)
  return new Set(told.flatMap((stranger) => membersAt(picture, stranger)))
}

function strangers(picture: Picture): VerdictJson[] {
  const own = picture.said.get(picture.self)?.strangers ?? []
  const [first] = own
  if (picture.members.size === 1 && first !== undefined) return [otherKeyHere(picture, own, first)]
  const found = new Map<string, [Stranger, ...Stranger[]]>()
  for (const { strangers } of picture.said.values()) {
    for (const stranger of strangers) {
      const key = `${stranger.kind} ${stranger.host}`
      found.set(key, [stranger, ...(found.get(key) ?? [])])
    }
  }
  return [...found.values()].map((told) => {
    const [{ host, kind, text }] = told
    const sinceMs = Math.max(...told.map((each) => each.sinceMs))
    const members = [...new Set(told.flatMap((each) => membersAt(picture, each)))]
    const about = {
      code: 'wrong-key' as const,
      text: `${members.length === 0 ? `Somebody at ${host}` : namesText(members)} has another gossip ${kind}.`,
      why: text,
      members,
      steps: steps.key(picture.members.get(members[0] ?? '') ?? { host }),
    }
    return verdict(picture, about, { agree: told.length, sinceMs })
  })
}

/** One that is alone and hears what it cannot read is likelier to be wrong than all the others. */
function otherKeyHere(picture: Picture, own: readonly Stranger[], first: Stranger): VerdictJson {
  const hosts = namesText(own.map(({ host }) => host))
  const about = {
    code: 'wrong-key' as const,
    text: `This member has another gossip ${first.kind} than ${hosts}.`,
    why: `${first.text} Until then ${picture.self} is alone.`,
    members: [picture.self],
    steps: steps.key(figureOf(picture, picture.self)),
  }
  return verdict(picture, about, { sinceMs: Math.max(...own.map(({ sinceMs }) => sinceMs)) })
}

function withoutUdp(picture: Picture): VerdictJson[] {
  const told = [...picture.said].flatMap(([observer, { tcpOnly }]) =>
    tcpOnly.map(({ name, sinceMs }) => ({ pair: [observer, name], name, sinceMs })),
  )
  const all = [...new Set(told.map(({ name }) => name))].sort()
  // Where packets to one member are dropped, it does not get the answers of the others either.
  const inAll = all.filter((name) => told.every(({ pair }) => pair.includes(name)))
  const members = inAll.length === 1 ? inAll : all
  const [first] = members
  if (first === undefined) return []
  const about = {
    code: 'udp-blocked' as const,
    text: `${namesText(members)} ${members.length === 1 ? 'answers' : 'answer'} over TCP, but not over UDP.`,
    why: 'Gossip uses TCP instead, which costs more connections. Go members and older releases cannot do that, and notice a crash late.',
    members,
    steps: steps.oneWay(first, figureOf(picture, first)),
  }
  const observers = new Set(told.map(({ pair }) => pair[0]))
  const sinceMs = Math.max(...told.map((each) => each.sinceMs))
  return [verdict(picture, about, { agree: observers.size, sinceMs })]
}

function stuck(picture: Picture): VerdictJson[] {
  return [...picture.members].flatMap(([name, figure]) =>
    figure.isStuck
      ? verdict(picture, {
          code: 'stuck',
          text: `The main thread of ${name} does not answer.`,
          why: 'The member answers, from a thread of its own, but the application in that process does nothing. Whatever it owned has gone to others.',
          members: [name],
          steps: steps.stuck(name, figure),
        })
      : [],
  )
}

function clocks(picture: Picture): VerdictJson[] {
  const all = [...picture.clocks.values()].map(({ aheadMs }) => aheadMs).sort((a, b) => a - b)
  const median = all[Math.floor(all.length / 2)] ?? 0
  const off = [...picture.clocks].flatMap(([name, { aheadMs, errorMs }]) => {
    const byMs = aheadMs - median
    return Math.abs(byMs) > clockMs + errorMs ? [{ name, byMs }] : []
  })
  if (off.length === 0) return []
  // With two clocks nobody can tell which one is wrong.
  const isKnown = all.length > 2
  const members = isKnown ? off.map(({ name }) => name) : [...picture.clocks.keys()]
  const [{ byMs } = { byMs: 0 }] = off
  const by = ageText(Math.abs(byMs))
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
        ? 'Writes are safe: the store goes by the clocks of the others.'
        : 'If both write the same key, the older value may win.'),
    members,
    steps: steps.clock(members[0] ?? '', figureOf(picture, members[0])),
  }
  return [verdict(picture, about, { agree: all.length - members.length })]
}

function stores(picture: Picture): VerdictJson[] {
  return [...picture.said].flatMap(([name, { store }]) =>
    store === undefined
      ? []
      : verdict(picture, {
          code: 'store',
          text: `The store of ${name} takes no writes.`,
          why: store.text,
          members: [name],
          steps: store.isFull
            ? steps.storeFull()
            : steps.store(store.path, figureOf(picture, name)),
        }),
  )
}

function unreadableStores(picture: Picture): VerdictJson[] {
  const reports = [...picture.said.values()].map(({ unreadable = [] }) => unreadable)
  const members = [...new Set(reports.flat())].sort()
  if (members.length === 0) return []
  const about = {
    code: 'store-version' as const,
    text: `The keys of ${namesText(members)} cannot be read by newer members.`,
    why: 'The first release of hearsay replicates by another protocol. Without data directories, its keys are lost when its last agent stops.',
    members,
    steps: steps.storeVersion(),
  }
  return [verdict(picture, about, { agree: reports.filter((names) => names.length > 0).length })]
}

function deleted(picture: Picture): VerdictJson[] {
  return [...picture.said].flatMap(([name, { isDataGone }]) =>
    isDataGone === true
      ? verdict(picture, {
          code: 'data-gone',
          text: `Somebody deleted the data directory of ${name}.`,
          why: 'It goes on, but loses its keys and values when it ends.',
          members: [name],
          steps: steps.dataGone(name, figureOf(picture, name)),
        })
      : [],
  )
}

/** Members that come and go, as those say that have time enough to hear them. */
export function flapping(picture: Picture): VerdictJson[] {
  const said = [...picture.said].filter(([, { overloadMs }]) => overloadMs === undefined)
  const names = new Set(said.flatMap(([, each]) => each.flapping.map(({ name }) => name)))
  return [...names].flatMap((name) => {
    const told = said.flatMap(([observer, { flapping }]) =>
      flapping.filter((each) => each.name === name).map((each) => ({ observer, ...each })),
    )
    const times = Math.max(...told.map((each) => each.times))
    const sinceMs = Math.max(...told.map((each) => each.sinceMs))
    const by = told.length === 1 ? `, by ${told[0]?.observer} alone` : ''
    const about = {
      code: 'flaps' as const,
      text: `${name} comes and goes.`,
      why: `It was doubted or lost ${times} times in ten minutes${by}, and came back each time. Packets are lost, or its process stops for seconds, or it restarts.`,
      members: [name],
      steps: steps.flaps(name, figureOf(picture, name)),
    }
    return picture.members.has(name) ? verdict(picture, about, { agree: told.length, sinceMs }) : []
  })
}
