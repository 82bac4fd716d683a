// What a comparison of stores needs before its first turn.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { install, missing } from '../../scripts/testing/debian.mjs'
import { progress, whole } from '../support/report.mjs'
import { hasValue, keyOf, send, sendAll } from './calls.ts'
import { at, type Store } from './servers.ts'

process.setMaxListeners(0)
process.once('SIGINT', () => process.exit(130))

export async function installWrk(): Promise<void> {
  const installed = await install('wrk')
  if (installed !== undefined) console.log(installed)
  const lacking = missing('wrk')
  if (lacking !== false) throw new Error(lacking)
}

/** Not in the temporary folder, which may be in memory, where a sync costs nothing. */
export function dataFolder(): string {
  mkdirSync(at('.cache/bench'), { recursive: true })
  const folder = mkdtempSync(at('.cache/bench/store-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  return folder
}

export async function fill(stores: readonly Store[], from: number, to: number): Promise<void> {
  const keys = Array.from({ length: to - from }, (_, place) => keyOf('k', from + place))
  for (const { name, ports, read, write } of stores) {
    progress(`${name}, writing ${whole(keys.length)} keys`)
    await sendAll(ports[0], write, keys)
    // `/get` answers with 200 for a missing key too, so wrk would not notice.
    if (!hasValue(await send(ports[0], read, keys.at(-1)))) throw new Error(`${name} lacks a key.`)
  }
}
