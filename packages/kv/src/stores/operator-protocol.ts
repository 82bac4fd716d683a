// The requests with which `hearsay doctor`, `hearsay keys` and `hearsay forget` reach a member.
// Agents, the processes of an application and stores inside programs all answer them. The names and
// fields are part of the wire format.
import { shellQuote } from '@hearsay/input'
import type { Touch } from '../replica/touch.ts'
import { namesText } from './names-text.ts'

/** Asks for a member's report: a `CommonReport`, and the fields that its kind of member adds. */
export const REPORT = 'hearsay:sees'
/**
 * Tells a member to give up on another one that is gone for good. The request is one name or
 * address, and the reply is true if the member had a record of it.
 */
export const FORGET = 'hearsay:dismiss'
/** How long to wait for each reply to `FORGET`. */
export const FORGET_MS = 3_000

/** The maximum lengths of a report's lists and texts. An agent drops a report that exceeds them. */
export const reportLimits = { seen: 4_096, known: 256, text: 1_024 } as const

interface CommonReport<Seen> {
  /** The sender's wall clock. */
  readonly now: number
  /** The members that the sender does not see alive. */
  readonly sees: Seen[]
  /** The names of all members that the sender knows. A large cluster omits the list. */
  readonly knows: string[] | undefined
  /** The ids of the sender's gossip keys, beginning with the key that encrypts. */
  readonly keyIds: string[] | undefined
}

/** Fits the fields that every member reports into their limits. */
export function commonReport<Seen>(
  whole: CommonReport<Seen> & { readonly knows: string[] },
): CommonReport<Seen> {
  const knows = [...new Set(whole.knows)]
  return {
    ...whole,
    sees: whole.sees.slice(0, reportLimits.seen),
    knows: knows.length <= reportLimits.known ? knows : undefined,
  }
}

/**
 * Sends `FORGET` to the peers in parallel, and sums up their replies.
 * @param ask resolves with one peer's reply, or with undefined if there is none
 */
export async function forgetAt(
  peers: readonly string[],
  ask: (peer: string) => Promise<unknown>,
): Promise<{ wasKnown: boolean; told: string[]; notTold: string[] }> {
  const replies = await Promise.all(peers.map(ask))
  return {
    wasKnown: replies.includes(true),
    told: peers.filter((_, index) => replies[index] !== undefined),
    notTold: peers.filter((_, index) => replies[index] === undefined),
  }
}

/**
 * Returns the command that forgets these names or addresses, ready to be pasted into a shell.
 * @param maxLength later names are left out. A report's health messages may have 4,096 characters.
 */
export function forgetCommand(names: readonly string[], maxLength = 3_000): string {
  const [first = '', ...others] = [...new Set(names)].map(shellQuote)
  const start = `hearsay forget${names.some((name) => name.startsWith('-')) ? ' --' : ''} ${first}`
  return others.reduce(
    (command, word) => (command.length + word.length < maxLength ? `${command} ${word}` : command),
    start,
  )
}

/** What to do about a store that is out of touch, given the stores that it is missing. */
export function outOfTouchRemedy(missing: readonly string[]): string {
  if (missing.length === 0) return 'It is catching up after its restart, so try again in a moment.'
  const [they, are] = missing.length === 1 ? ['it', 'is'] : ['they', 'are']
  return `Use another store, or bring back ${namesText(missing)}. If ${they} ${are} gone for good, run \`${forgetCommand(missing, reportLimits.text / 2)}\`.`
}

/**
 * The problem that a restarted store reports while it waits for stores that have not come back.
 * `doctor` sees stores that fail later by itself.
 */
export function restartProblems({ answer, isRestarting }: Touch) {
  if (!isRestarting || answer.missing.length === 0) return []
  return [{ code: 'kv-out-of-touch', text: outOfTouchRemedy(answer.missing), isCertain: true }]
}

/** What to do about members that went away before a store had copied their keys. */
export function lostSourceRemedy(names: readonly string[]): string {
  return `Bring back ${namesText(names)} with the data. If that data is gone for good, run \`${forgetCommand(names, reportLimits.text / 2)}\`, and import a backup.`
}
