import { ALIVE, type NodeRecord } from '@hearsay/memberlist/engine'
import { equalBytes } from '@hearsay/memberlist/wire'
import type { SimulatedMember } from '../world/member.ts'
import { stateText } from '../world/state-text.ts'
import { type Checked, type Checker, memberFor, stayed } from './checker.ts'

/**
 * Agreement: at the end of the run, all running members see each other as alive, with the correct
 * incarnation, address, versions and metadata. Other checkers look for members that are missing or
 * should not be there.
 */
export function agreement(world: Checked): Checker {
  return {
    finish() {
      const live = stayed(world)
      for (const observer of live) {
        for (const subject of live) {
          const difference = differenceOf(observer, subject)
          if (difference !== undefined) world.violated('agreement', observer, difference)
        }
      }
    },
  }
}

/**
 * Describes how the observer's entry for the subject is wrong. Returns undefined if it is right or
 * missing.
 */
function differenceOf(observer: SimulatedMember, subject: SimulatedMember): string | undefined {
  const known = memberFor(observer, subject)
  if (known === undefined) return undefined
  const own = subject.running.self
  const who = `${observer.name} sees ${subject.name}`
  if (known.state !== ALIVE) {
    return `${who} as ${stateText(known.state)}, although it runs`
  }
  if (known.incarnation !== own.incarnation) {
    return `${who} at incarnation ${known.incarnation}, but it is at ${own.incarnation}`
  }
  return sameRecord(known.record, own.record)
    ? undefined
    : `${who} with another address, metadata or versions than it has`
}

export function sameRecord(one: NodeRecord, other: NodeRecord): boolean {
  if (one === other) return true
  return (
    one.host === other.host &&
    one.port === other.port &&
    equalBytes(one.metaBytes, other.metaBytes) &&
    equalBytes(one.versions, other.versions)
  )
}
