import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { DatabaseSync, StatementSync } from 'node:sqlite'

const CALLS: [object, string[]][] = [
  [
    fs,
    ['mkdirSync', 'openSync', 'writeSync', 'writeFileSync', 'fsyncSync', 'renameSync', 'rmSync'],
  ],
  [DatabaseSync.prototype, ['exec']],
  [StatementSync.prototype, ['run']],
]

/** Runs `work`, and calls `before` ahead of each of its calls that can change a file. */
export function watchingFileCalls<Result>(
  before: (call: string, args: unknown[]) => void,
  work: () => Result,
): Result {
  let isInside = false
  const undos = CALLS.flatMap(([owner, names]) =>
    names.map((name) => {
      const original = owner[name]
      owner[name] = function (...args: unknown[]) {
        if (isInside) return original.apply(this, args)
        isInside = true
        try {
          before(name, args)
          return original.apply(this, args)
        } finally {
          isInside = false
        }
      }
      return () => Object.assign(owner, { [name]: original })
    }),
  )
  syncBuiltinESMExports()
  try {
    return work()
  } finally {
    // A module of Node that was loaded meanwhile keeps the replaced functions.
    isInside = true
    for (const undo of undos) undo()
    syncBuiltinESMExports()
  }
}
