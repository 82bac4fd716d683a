// A store inside a program answers the operators' requests, as an agent does.
import { Buffer } from 'node:buffer'
import type { Memberlist } from '@hearsay/memberlist'
import { keyId } from '@hearsay/memberlist/internal'
import type { ReplicaDriver } from '../driver/replica-driver.ts'
import type { ForgetResult, StoreLinks } from '../store.ts'
import { namesText } from './names-text.ts'
import {
  commonReport,
  FORGET,
  FORGET_MS,
  forgetAt,
  lostSourceRemedy,
  REPORT,
  reportLimits,
  restartProblems,
} from './operator-protocol.ts'

/** The `form` of a payload that is a JSON array with one value. */
const JSON_ARRAY = 0
/** A copy that has received nothing for this long is a definite fault. */
const STALLED_MS = 15_000

export function answerOperators(driver: ReplicaDriver, list: Memberlist, links: StoreLinks): void {
  links.answer(REPORT, () => jsonOf(reportOf(driver, list)))
  links.answer(FORGET, ({ data }) => {
    const name = valueIn(data)
    return jsonOf(typeof name === 'string' && forgetHere(driver, list, name))
  })
}

/** Gives up on a member here and at every other store. */
export async function forgetEverywhere(
  driver: ReplicaDriver,
  list: Memberlist,
  links: StoreLinks,
  name: string,
): Promise<ForgetResult> {
  const wasKnownHere = forgetHere(driver, list, name)
  const peers = driver.replica.peers.all.map((peer) => peer.name)
  const { wasKnown, notTold } = await forgetAt(peers, async (peer) => {
    const reply = await links.ask(peer, FORGET, jsonOf(name), FORGET_MS)
    return reply && valueIn(reply.data) === true
  })
  return { wasKnown: wasKnownHere || wasKnown, notTold }
}

function forgetHere(driver: ReplicaDriver, list: Memberlist, name: string): boolean {
  // The program's join addresses are its configuration, so they all stay.
  list.internal.forget(name, () => false)
  return driver.forget(name)
}

function reportOf(driver: ReplicaDriver, list: Memberlist): object {
  const now = Date.now()
  const { allMembers, keyring } = list
  const { refusal } = driver.saver
  const text = refusal?.message ?? 'It holds as much as the option maxBytes of its program allows.'
  const isRefusing = refusal !== undefined || driver.replica.state.isFull
  const sees = allMembers
    .filter(({ state }) => state !== 'alive')
    .map(({ name, state, since }) => ({ name, state, sinceMs: Math.max(0, now - since) }))
  const knows = allMembers.map(({ name }) => name)
  const fit = (whole: string): string => whole.slice(0, reportLimits.text)
  return {
    ...commonReport({ now, sees, knows, keyIds: keyring?.keys.map(keyId) }),
    store: isRefusing ? { isFull: !refusal, text: fit(text) } : undefined,
    problems: problemsOf(driver).map((each) => ({ ...each, text: fit(each.text) })),
  }
}

function problemsOf(driver: ReplicaDriver) {
  const at = driver.instant()
  const { peers, sources, state } = driver.replica
  const { awaited, lost } = driver.copyAnswer()
  if (awaited.length > 0) {
    // A full store cannot catch up, and is reported as full.
    if (state.isFull) return []
    const idleMs =
      at.now -
      Math.max(...awaited.map((name) => peers.get(name)?.activeAt ?? Number.NEGATIVE_INFINITY))
    const text = `Its store has not caught up with ${namesText(awaited)}. If that lasts, check that it reaches their link ports by TCP.`
    return [{ code: 'store-behind', text, isCertain: idleMs >= STALLED_MS, isUnready: true }]
  }
  if (lost.length === 0 || !sources.isWaiting) return restartProblems(driver.touch)
  return [{ code: 'kv-copy-interrupted', text: lostSourceRemedy(lost), isCertain: true }]
}

function jsonOf(value: unknown) {
  return { form: JSON_ARRAY, data: Buffer.from(JSON.stringify([value])) }
}

function valueIn(data: Uint8Array): unknown {
  try {
    return (JSON.parse(Buffer.from(data).toString()) as unknown[])[0]
  } catch {
    return undefined
  }
}
