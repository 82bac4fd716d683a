import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { cached, root, runOutside } from '../../support/index.ts'

/** The release whose programs and running members must work with this checkout. */
export const LAST_RELEASE = { version: '0.16.0', commit: 'f03e6323' }

export const buildLastRelease = (): Promise<string> => buildRelease(LAST_RELEASE.commit)

/**
 * Builds a commit once, and returns the folder. It gets its own dependencies. The bundler and the
 * libraries that its adapters serve are those of this checkout, which Node finds above the folder.
 */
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
    const install = ['npm', 'ci', '--omit=dev', '--no-audit', '--no-fund', '--loglevel=error']
    // The release's lock file may name versions that are newer than the date of the checks.
    await runOutside(['env', '-u', 'npm_config_before', ...install], folder)
    await runOutside([process.execPath, 'scripts/javascript.mjs'], folder)
  })
}
