// Judges what processes saw against what a program that comes from Redis may assume. It does not
// know whether they ran on hearsay or on Redis.
import { FLOODED } from './program.ts'
import type { Heard, History, Published, Subscription } from './runner.ts'

/** Each violation begins with the name of its rule. */
export function check(histories: readonly History[]): string[] {
  return histories.flatMap((history, process) =>
    [publisherOrder, arrivalOrder, freshReads, receivers, nothingLost, loops, intact].flatMap(
      (rule) => rule(history, histories).map((text) => `${text}, at process ${process}`),
    ),
  )
}

/** Whether the listeners have handled the last of what they must get. */
export function isDrained(histories: readonly History[]): boolean {
  return histories.every(
    (history) =>
      loops(history).length === 0 &&
      streams(history, histories).every(
        ({ heard, owed }) =>
          owed.length === 0 || (heard.at(-1)?.number ?? -1) >= (owed.at(-1) ?? 0),
      ),
  )
}

/** The subscription was in place during the whole phase in which the message was published. */
function isOwed({ topic, since, until }: Subscription, published: Published): boolean {
  return topic === published.topic && since < published.phase && published.phase < until
}

/** What one subscription got from one publisher, and the numbers that it had to get. */
function streams(history: History, all: readonly History[]) {
  return history.subscriptions.flatMap((subscription, index) =>
    all.map(({ published }, from) => ({
      subscription,
      from,
      published,
      heard: history.heard.filter((each) => each.subscription === index && each.from === from),
      owed: published.flatMap((each, number) =>
        isOwed(subscription, each) && typeof each.result === 'number' ? number : [],
      ),
    })),
  )
}

function messagesOf({ heard }: History): Required<Heard>[] {
  return heard.filter((each): each is Required<Heard> => each.number !== undefined)
}

function publisherOrder(history: History): string[] {
  const latest = new Map<number, number>()
  return messagesOf(history).flatMap(({ from, number }) => {
    const former = latest.get(from) ?? -1
    latest.set(from, number)
    return number > former ? [] : `order: message ${number} of ${from} came after ${former}`
  })
}

/** All messages of a phase have arrived before the next phase begins. */
function arrivalOrder(history: History, all: readonly History[]): string[] {
  let latest = 0
  return messagesOf(history).flatMap(({ subscription, from, number }) => {
    const published = all[from].published[number]
    if (!isOwed(history.subscriptions[subscription], published)) return []
    latest = Math.max(latest, published.phase)
    if (published.phase === latest) return []
    return `arrival: message ${number} of ${from} came after one of the later phase ${latest}`
  })
}

function freshReads({ reads }: History, all: readonly History[]): string[] {
  return reads.flatMap(({ from, key, announced, version }) => {
    const since = all[from].writes.slice(announced)
    const isFresh =
      version === undefined
        ? since.some((write) => write.key === key && write.isDelete)
        : version >= announced
    return isFresh ? [] : `stale: ${key} of ${from} read as ${version} after news of ${announced}`
  })
}

function receivers({ published }: History, all: readonly History[]): string[] {
  const subscriptions = all.flatMap((each) => each.subscriptions)
  return published.flatMap((message, number) => {
    const { topic, phase, result } = message
    if (typeof result !== 'number') return `refused: message ${number} failed with ${result}`
    const least = subscriptions.filter((each) => isOwed(each, message)).length
    const most = subscriptions.filter(
      (each) => each.topic === topic && each.since <= phase && phase <= each.until,
    ).length
    if (least <= result && result <= most) return []
    return `receivers: message ${number} counted ${result}, not ${least} to ${most}`
  })
}

/**
 * From its first message on, a subscription gets every one. The manual allows a gap in two cases: at
 * the start of a subscription that was not awaited, and in place of messages that overflowed.
 */
function nothingLost(history: History, all: readonly History[]): string[] {
  return streams(history, all).flatMap(({ subscription, from, published, heard, owed }) => {
    const { topic, isAwaited } = subscription
    const found: string[] = []
    let next = owed.at(0) ?? Number.POSITIVE_INFINITY
    let isAfterGap = false
    for (const [index, { number }] of heard.entries()) {
      if (number === undefined) {
        isAfterGap = topic === FLOODED
        if (!isAfterGap && (isAwaited || index > 0)) found.push(`gap: from ${from} on ${topic}`)
        continue
      }
      if (number > next && !isAfterGap) found.push(`lost: message ${next} of ${from} on ${topic}`)
      isAfterGap = false
      next = published.findIndex(
        (each, later) => later > number && each.topic === topic && typeof each.result === 'number',
      )
      if (next < 0) next = Number.POSITIVE_INFINITY
    }
    if (next <= (owed.at(-1) ?? -1)) found.push(`lost: message ${next} of ${from} on ${topic}`)
    return found
  })
}

function loops(history: History): string[] {
  return history.subscriptions.flatMap(({ topic, read }, index) => {
    if (read.length === 0) return []
    const count = messagesOf(history).filter(({ subscription }) => subscription === index).length
    const behind = read.filter((each) => each !== count).length
    return behind === 0 ? [] : `loops: ${behind} loops over ${topic} did not read ${count} messages`
  })
}

function intact(history: History, all: readonly History[]): string[] {
  return messagesOf(history).flatMap(({ subscription, from, number, bytes, isAlike }) => {
    const published = all[from].published[number]
    const { topic } = history.subscriptions[subscription]
    const isIntact = topic === published.topic && bytes === published.bytes && isAlike
    return isIntact ? [] : `changed: message ${number} of ${from}`
  })
}
