import { stateText } from '../world/state-text.ts'
import { type Checked, type Checker, memberFor, stayed } from './checker.ts'

/**
 * No healthy member stays failed: once the cluster has had time to recover from the faults, all
 * running members see each other. A false failure that was refuted in time does not count.
 */
export function noHealthyMemberFailed(world: Checked): Checker {
  return {
    finish() {
      const live = stayed(world)
      for (const observer of live) {
        for (const subject of live) {
          if (memberFor(observer, subject) !== undefined) continue
          const known = observer.running.member(subject.nameBytes)
          const state = known === undefined ? 'unknown' : stateText(known.state)
          const text = `${observer.name} sees ${subject.name} as ${state}, although it runs`
          world.violated('no-healthy-member-failed', observer, text)
        }
      }
    },
  }
}
