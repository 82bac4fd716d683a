import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { cached, root, runOutside } from '../../support/index.ts'
import { IS_ALL } from '../../support/variants.ts'

/** The commits of the releases whose members must work in one cluster with today's. */
export const RELEASES: Readonly<Record<string, string>> = {
  '0.1': '2609ca0',
  '0.2': 'a869a62',
  '0.3': '7a445c4',
  '0.4': '5167c75',
  '0.5': '6a7efe1',
  '0.6': 'cca3fab',
  '0.7': '4e2352d',
  '0.8': '27149a2',
  '0.9': 'ecd77583',
  '0.10': '4af7550c',
  '0.11': 'b9683f9c',
  '0.12': '7a27566d',
  '0.13': '2f521da8',
  '0.14': '290af48d',
}

const newestFirst = Object.keys(RELEASES).reverse()

export const LAST_RELEASE = newestFirst[0]

/** The given release and all later ones. The newest comes first, since CI runs only the first variant. */
export function releasesSince(oldest: string): [string, ...string[]] {
  if (!(oldest in RELEASES)) throw new Error(`${oldest} is not a release.`)
  return [LAST_RELEASE, ...newestFirst.slice(1, newestFirst.indexOf(oldest) + 1)]
}

/** A build that reads what a release has stored. CI builds only the last release, which reads all. */
export function buildReader(release: string): Promise<string> {
  return buildRelease(RELEASES[IS_ALL ? release : LAST_RELEASE])
}

/** Builds a commit with its own dependencies, once, and returns the folder. */
export function buildRelease(commit: string): Promise<string> {
  return cached(`releases/${commit}`, [commit], async (folder) => {
    const archive = spawnSync('git', ['archive', commit], { cwd: root, maxBuffer: 2 ** 30 })
    if (archive.status !== 0) {
      throw new Error(
        `The release ${commit} is not in this checkout's history: run \`git fetch --unshallow\`.`,
      )
    }
    mkdirSync(folder, { recursive: true })
    execFileSync('tar', ['-x'], { cwd: folder, input: archive.stdout })
    for (const script of ['scripts/setup.mjs', 'scripts/javascript.mjs']) {
      await runOutside([process.execPath, script], folder)
    }
  })
}
