import { encodeRecord } from '@hearsay/kv/internal'
import type { SimulatedMember } from '../world/member.ts'
import { type Checked, type Checker, stayed } from './checker.ts'

/**
 * Replicas converge: in the end, all running members hold the same entries to the byte, including
 * versions and tombstones.
 */
export function replicasConverge(world: Checked): Checker {
  return {
    finish() {
      const [first, ...others] = stayed(world)
      if (first === undefined) return
      const expected = entriesOf(first)
      for (const other of others) {
        const key = firstDifference(expected, entriesOf(other))
        if (key === undefined) continue
        const text = `${first.name} and ${other.name} have different entries for ${key}`
        world.violated('replicas-converge', other, text)
      }
    },
  }
}

/** Returns a member's entries by key, each encoded and in hexadecimal. */
function entriesOf({ application }: SimulatedMember): ReadonlyMap<string, string> {
  const entries = new Map<string, string>()
  for (const write of application?.keyValue?.replica.state.entries.values() ?? []) {
    entries.set(write.key, Buffer.from(encodeRecord(write)).toString('hex'))
  }
  return entries
}

function firstDifference(
  one: ReadonlyMap<string, string>,
  other: ReadonlyMap<string, string>,
): string | undefined {
  const keys = [...new Set([...one.keys(), ...other.keys()])].sort()
  return keys.find((key) => one.get(key) !== other.get(key))
}
