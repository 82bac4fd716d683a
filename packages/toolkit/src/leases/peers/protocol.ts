// The names and times that processes of all releases agree on.

/** The handler for the messages of the state machine. */
export const MESSAGES = 'hearsay:leases'
/** The entry of the member state that says which store a process uses. Version 0.1 has none. */
export const STORE = 'lease-store'
/** How long a newcomer without a coordinator has to wait, in ms. See `PeersGate`. */
export const NEWCOMER_WAIT = 'newcomer-wait'
/** The same wait, for a member that failed at any time and may run behind a split. */
export const SPLIT_WAIT = 'split-wait'
/** With the name of a member: a coordinator has decided claims while that one was not listed. */
export const MISSED_CLAIMS = 'missed-claims:'
/** The members that a newcomer has had no link to so far. See `BusyHolders`. */
export const UNLINKED = 'unlinked'
/** Set while a leaving process remains an acceptor. See `BusyHolders`. */
export const STAYS = 'acceptor-stays'
/** The entry of the member state in which a leader announces its epoch. */
export const ANNOUNCEMENT = 'lease-leader'
/** The entry of the member state that names the lineage whose leader has a process's claims. */
export const MERGED = 'lease-merged'
/** With a lock's name: the place of a process's first call, or 0 while it holds and others wait. */
export const PLACE = 'lock:'
/** The place of its latest call, if that is further back. Releases before 0.5 do not know it. */
export const LAST_PLACE = 'lock-last:'

/** Reads a value of `STORE`. */
export function usesPeers(store: unknown): boolean {
  return store === undefined || store === 'peers'
}

const INSTANCE_LENGTH = 16
/** Stands for the instance of a member whose state has not arrived. */
export const UNKNOWN_INSTANCE = '?'.repeat(INSTANCE_LENGTH)

/** A restarted process has lost its promises, so it has to count as another one. */
export function processId(name: string, instanceId: string): string {
  return `${name}#${instanceId}`
}

export function nameOf(id: string): string {
  return id.slice(0, -INSTANCE_LENGTH - 1)
}

export function instanceOf(id: string): string {
  return id.slice(-INSTANCE_LENGTH)
}

export function isProcessId(text: string): boolean {
  return text.at(-INSTANCE_LENGTH - 1) === '#'
}
