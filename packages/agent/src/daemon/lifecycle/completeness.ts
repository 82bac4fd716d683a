import type { KeyValueStore } from '@hearsay/kv'
import { copyOf, isBehind, lostSourceRemedy, type StoreCopy } from '@hearsay/kv/internal'
import { httpLimits } from '../../contract/limits.ts'
import { namesText } from '../../output/names-text.ts'
import type { DataDirectory } from '../disk/data-directory.ts'
import type { Readiness } from './readiness.ts'

const POLL_MS = 20

/** Each text completes the sentence "This agent may lack keys, because". */
const reasons = {
  behind: 'it has not caught up with the other members',
  damaged: 'its files were damaged',
  full: 'its store had no room for some keys',
  interrupted: 'it has not copied the keys of a member that went away',
  alone: 'it is alone, and has not copied the keys of the other members',
  'out-of-touch': 'it is out of touch with the other stores',
  'cut-off': 'it is cut off from the other members',
}

type Reason = keyof typeof reasons

/**
 * Says why this agent may lack keys, and what its operator can do. An incomplete export must not
 * replace a complete backup.
 */
export class Completeness {
  private readonly copy: StoreCopy
  private readonly readiness: Readiness
  private readonly data: DataDirectory | undefined
  private readonly damagedFolder: string | undefined
  /** Whether this agent was the last member and had all keys, before its restart. */
  private readonly wasLast: boolean

  constructor(store: KeyValueStore, readiness: Readiness, data: DataDirectory | undefined) {
    this.copy = copyOf(store)
    this.readiness = readiness
    this.data = data
    this.wasLast = data?.wasLast() === true && store.stats().keys > 0
    this.damagedFolder = data?.damagedFolder(store.wire)
    if (this.damagedFolder !== undefined) this.copy.damaged()
  }

  /** Why keys may be missing, or undefined if there is no sign of that. A lag is no such sign. */
  get reason(): Reason | undefined {
    const { contact, firstCopy, readyWhenCutOff, reportsCutOff } = this.readiness
    const { lack, peers } = this.copy.copyAnswer()
    if (lack === 'damaged' || lack === 'full') return lack
    if (firstCopy.lostSources.length > 0) return 'interrupted'
    if (firstCopy.isIncomplete && peers.length > 0) return 'behind'
    if (firstCopy.isIncomplete && !this.wasLast) return 'alone'
    const touch = contact.touch?.answer
    // The survivor of two must still be able to make its backup.
    if (touch?.isInTouch === false && !touch.isTie) return 'out-of-touch'
    // The Go example's store does not remember its peers, so the saved members stand in for them.
    const missed = firstCopy.isIncomplete && !touch ? (this.data?.expectedMembers().length ?? 0) : 0
    if (missed > 1 && !readyWhenCutOff) return 'cut-off'
    return reportsCutOff && contact.awaitsVerdicts ? 'cut-off' : undefined
  }

  /**
   * Like `reason`, but waits up to `exportWaitMs` for a store that is behind. Even a healthy store
   * is behind for a moment whenever a member joins.
   */
  async reasonAfterWaiting(signal: AbortSignal): Promise<Reason | undefined> {
    const since = performance.now()
    for (;;) {
      const { reason } = this
      const waitedMs = performance.now() - since
      if (reason !== undefined || !isBehind(this.copy.copyAnswer(), waitedMs)) return reason
      if (waitedMs >= httpLimits.exportWaitMs || signal.aborted) return 'behind'
      await new Promise((resolve) => setTimeout(resolve, POLL_MS))
    }
  }

  explain(reason: Reason): { incomplete: string; remedy?: string } {
    const { damagedFolder, data, readiness } = this
    const incomplete = reasons[reason]
    if (reason === 'cut-off' || reason === 'out-of-touch') {
      return { incomplete, remedy: readiness.contact.remedy }
    }
    if (reason === 'interrupted') {
      return { incomplete, remedy: lostSourceRemedy(readiness.firstCopy.lostSources) }
    }
    if (reason === 'damaged' && damagedFolder !== undefined) {
      const remedy = `Let it catch up with another member. If there is none, import a backup, delete ${damagedFolder}, and restart the agent.`
      return { incomplete, remedy }
    }
    if (reason !== 'alone') return { incomplete }
    const saved = data?.knownMembers() ?? []
    const unsaved = readiness.unreached.filter(
      (address) => !saved.some((each) => each === address || each.endsWith(`/${address}`)),
    )
    const missing = [...saved, ...new Set(unsaved)]
    const steps =
      data === undefined
        ? 'export to a new file with --allow-incomplete, restart this agent without --join, and import the file'
        : `stop this agent, delete ${data.membersPath}, and start it without --join`
    return {
      incomplete: missing.length > 0 ? `it cannot reach ${namesText(missing)}` : incomplete,
      remedy: `If the other members still run, check the connection to them. If they are gone for good, ${steps}.`,
    }
  }
}
