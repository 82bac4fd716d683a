import { isGone } from '@hearsay/memberlist/engine'
import { type Checked, type Checker, memberFor, stayed } from './checker.ts'

/**
 * Completeness: once the cluster has had time to recover from the faults, no member lists another
 * that crashed, left, or never existed.
 */
export function completeness(world: Checked): Checker {
  return {
    finish() {
      const live = stayed(world)
      for (const observer of live) {
        for (const subject of world.members) {
          if (subject.isLive && !subject.hasLeft) continue
          if (memberFor(observer, subject) === undefined) continue
          const what = subject.hasLeft ? 'left' : 'crashed'
          const text = `${subject.name} ${what}, but ${observer.name} still sees it as a member`
          world.violated('completeness', observer, text)
        }
        const known = new Set(world.members.map(({ name }) => name))
        for (const { record, state } of observer.running.members()) {
          if (isGone(state) || known.has(record.name.text)) continue
          const text = `${record.name.text} never existed, but ${observer.name} sees it as a member`
          world.violated('completeness', observer, text)
        }
      }
    },
  }
}
