import type { CopyProgress } from '../replica/copy-machine.ts'
import type { KeyValueStore } from '../store.ts'
import { BaseStore } from './base-store.ts'
import { NativeStore } from './native-store.ts'

/** What a starting agent needs to know about its store, beyond the public interface. */
export interface CopyView {
  progress(): CopyProgress
  /** Says whether the agent still waits for keys. Members that copy from it then wait too. */
  setWaiting(isWaiting: boolean): void
  /** Whether the store has read enough clocks to compute expiry times, given this many peers. */
  isClockChecked(peers: number): boolean
  /** Gives up on the keys of a member that went away. Returns whether they were awaited. */
  dismiss(member: string): boolean
}

export function copyViewOf(store: KeyValueStore): CopyView {
  if (!(store instanceof NativeStore)) {
    return {
      progress: () => progressFromStats(store),
      setWaiting: () => undefined,
      isClockChecked: () => true,
      dismiss: () => false,
    }
  }
  const { driver } = store
  const { clock } = driver.replica
  return {
    progress: () => store.copyProgress(),
    setWaiting: (isWaiting) => store.setWaiting(isWaiting),
    isClockChecked: (peers) => clock.isChecked(driver.instant(), peers),
    dismiss: (member) => driver.forget(member),
  }
}

/**
 * The Go example's store gets keys only during a join, so an agent would wait in vain for a peer
 * that it has met in another way. The agent therefore waits only for peers that are reported ahead.
 */
function progressFromStats(store: KeyValueStore): CopyProgress {
  const { peers, peersAhead } = store.stats()
  return {
    peers,
    awaited: peersAhead > 0 ? ['other members'] : [],
    lost: [],
    oldestEntryAgeMs: store instanceof BaseStore ? store.copyProgress().oldestEntryAgeMs : Infinity,
  }
}
