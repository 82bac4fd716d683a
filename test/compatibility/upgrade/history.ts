// What the processes of a deploy reported, and the promises that must hold in it.

/** A process is `name/generation`, since an agent keeps its member name when it restarts. */
export type Event = { by: string } & Report
export type Report =
  | { type: 'started' | 'subscribed' | 'stopping' | 'stopped' }
  | { type: 'claimed' | 'refused' | 'stored' | 'deleting' | 'deleted'; key: string }
  | { type: 'called' | 'ran'; key: string }
  | { type: 'published'; number: number }
  | { type: 'heard'; from: string; number: number }
  | { type: 'gap' | 'answered' | 'present' | 'streamed' | 'kept'; from: string }
  | { type: 'singleton'; sinceMs: number; untilMs: number }
  | { type: 'locked' | 'hosted'; sinceMs: number; untilMs: number; token: string }

export const nameOf = (id: string) => id.split('/')[0]

export function only<Type extends Event['type']>(history: Event[], type: Type) {
  return history.filter((event): event is Event & { type: Type } => event.type === type)
}

/**
 * A move loses the claims of the former store, but only once all its processes are stopping.
 * @param stores the ids of each store's processes, in the order in which the stores were in use
 */
export function doubledClaims(history: Event[], stores: string[][] = []): string[] {
  const storeOf = (id: string) => stores.findIndex((ids) => ids.includes(id))
  const stopping = only(history, 'stopping').map(({ by }) => by)
  /** `stops` is the number of processes that had been told to stop when the winner reported. */
  const wins = new Map<string, { by: string; store: number; stops: number }[]>()
  let stops = 0
  return history.flatMap((event) => {
    if (event.type === 'stopping') stops++
    if (event.type !== 'claimed') return []
    const { key, by } = event
    const [win, rivals] = [{ by, store: storeOf(by), stops }, wins.get(key) ?? []]
    wins.set(key, [...rivals, win])
    const isLostInMove = (rival: typeof win) => {
      // The report of an old process can arrive after that of a new one.
      const [old, fresh] = rival.store < win.store ? [rival, win] : [win, rival]
      const stopped = stopping.slice(0, fresh.stops)
      return old.store !== fresh.store && stores[old.store].every((id) => stopped.includes(id))
    }
    return rivals
      .filter((rival) => !isLostInMove(rival))
      .map((rival) => `${rival.by} and ${by} both claimed ${key}`)
  })
}

/** Jobs that nobody won, although a process asked for them. Only one that leaves may give up. */
export function lostJobs(history: Event[]): string[] {
  const won = new Set(only(history, 'claimed').map(({ key }) => key))
  const leaving = new Set<string>()
  return history.flatMap((event) => {
    if (event.type === 'stopping') leaving.add(event.by)
    if (event.type !== 'refused' || won.has(event.key) || leaving.has(event.by)) return []
    return [`${event.by} was refused ${event.key}, and nobody won it`]
  })
}

/** A call of an object runs at most once, and has run if it was answered. */
export function wrongCalls(history: Event[]): string[] {
  const runs = new Map<string, number>()
  for (const { key } of only(history, 'ran')) runs.set(key, (runs.get(key) ?? 0) + 1)
  const keys = new Set([...runs.keys(), ...only(history, 'called').map(({ key }) => key)])
  return [...keys]
    .filter((key) => runs.get(key) !== 1)
    .map((key) => `the call ${key} ran ${runs.get(key) ?? 0} times`)
}

/** The last report of each time that a lease was held, in order. */
function runsOf<Type extends 'singleton' | 'locked' | 'hosted'>(history: Event[], type: Type) {
  const latest = new Map(only(history, type).map((run) => [run.by + run.sinceMs, run]))
  return [...latest.values()].sort((a, b) => a.sinceMs - b.sinceMs)
}

/** All processes are on one machine, so their monotonic clocks can be compared. */
export function overlaps(history: Event[], type: 'singleton' | 'locked' | 'hosted'): string[] {
  const runs = runsOf(history, type)
  return runs.flatMap((run, index) =>
    runs
      .slice(index + 1)
      .filter(({ sinceMs }) => sinceMs < run.untilMs)
      .map(({ by }) => `${by} began while ${run.by} held the lease (${type})`),
  )
}

/** Each holder must have a larger fencing token than the one before. */
export function staleTokens(history: Event[], type: 'locked' | 'hosted'): string[] {
  const runs = runsOf(history, type)
  return runs.slice(1).flatMap(({ by, token }, index) => {
    const before = runs[index]
    if (BigInt(token) > BigInt(before.token)) return []
    return [`${by} got the token ${token} after ${before.by} had ${before.token}`]
  })
}

/** Compares a map with the confirmed writes. Every value is its own key. */
export function wrongKeys(history: Event[], map: Record<string, string>): string[] {
  const deleting = new Set(only(history, 'deleting').map(({ key }) => key))
  const lost = only(history, 'stored').filter(({ key }) => !deleting.has(key) && map[key] !== key)
  const back = only(history, 'deleted').filter(({ key }) => key in map)
  return [...lost.map(({ key }) => `${key} is lost`), ...back.map(({ key }) => `${key} is back`)]
}

/**
 * Each publisher counts from 1, and each subscriber must get every number or a gap.
 *
 * It reads the history once. A pass for each pair blocks this process for so long on a busy machine
 * that the agents of other tests time out its connections.
 */
export function silentHoles(history: Event[]): string[] {
  const processes = new Map<string, TopicRecord>()
  for (const [index, event] of history.entries()) {
    const { by, type } = event
    if (type === 'started') processes.set(by, { id: by, first: {}, published: 0, received: {} })
    const record = processes.get(by)
    record.first[type] ??= index
    if (type === 'published') record.published = event.number
    if (type !== 'heard' && type !== 'gap') continue
    // An agent names no publisher if its reader fell behind, and such a gap excuses nothing.
    const from = nameOf(event.from ?? '')
    record.received[from] ??= []
    record.received[from].push(event)
  }
  const all = [...processes.values()]
  return all.flatMap((to) => all.flatMap((from) => holesBetween(from, to)))
}

interface TopicRecord {
  readonly id: string
  /** Where in the history the process first reported each type of event. */
  readonly first: Partial<Record<Event['type'], number>>
  published: number
  /** Its messages and gaps, by the publisher's member name. */
  readonly received: Record<string, Event[]>
}

function holesBetween(from: TopicRecord, to: TopicRecord): string[] {
  const when = ({ first }: TopicRecord, type: Event['type']) =>
    first[type] ?? Number.POSITIVE_INFINITY
  const holes: string[] = []
  let last = 0
  let maySkip = when(to, 'subscribed') > when(from, 'started')
  for (const event of to.received[nameOf(from.id)] ?? []) {
    if (event.type === 'gap') maySkip = true
    if (event.type !== 'heard' || event.from !== from.id) continue
    if (event.number <= last || (event.number > last + 1 && !maySkip)) {
      holes.push(`${to.id} heard ${event.number} after ${last} from ${from.id}`)
    }
    last = event.number
    maySkip = false
  }
  if (when(from, 'stopped') < when(to, 'stopping') && last < from.published && !maySkip) {
    holes.push(`${to.id} heard only ${last} of ${from.published} from ${from.id}`)
  }
  return holes
}
