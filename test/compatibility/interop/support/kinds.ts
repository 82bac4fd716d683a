import { RELEASES } from '../../../../interop/releases.mjs'
import { variants } from '../../../support/variants.ts'
import { isRefused } from './go.ts'

export const WANTED = variants(RELEASES[0], ...RELEASES.slice(1))
/** Only the oldest release may be missing, and `peer.suite.ts` then reports a skipped test. */
export const ALL =
  WANTED.length > 1 && (await isRefused('peer', WANTED.at(-1))) ? WANTED.slice(0, -1) : WANTED
/** The two that stand for the new and the old. */
export const NEW_AND_OLD = variants('v0.7.0', 'v0.2.2')
/** Labels came with v0.3.0. */
export const WITH_LABELS = variants('v0.7.0', 'v0.5.4')

/** `['node', release]` and the other way round for each of the releases. */
export function bothWays(releases) {
  return releases.flatMap((release) => [
    ['node', release],
    [release, 'node'],
  ])
}
