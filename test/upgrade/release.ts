import { execFileSync, spawnSync } from 'node:child_process'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { root, runOutside } from '../support/index.ts'

/** The commits of the releases whose members must work in one cluster with today's. */
export const RELEASES = { '0.1': '2609ca0', '0.2': 'a869a62' }

/** Builds a commit with its own dependencies, once, and returns the folder. */
export async function buildRelease(commit: string): Promise<string> {
  const folder = join(root, '.cache/releases', commit)
  if (existsSync(join(folder, '.built'))) return folder
  const archive = spawnSync('git', ['archive', commit], { cwd: root, maxBuffer: 2 ** 30 })
  if (archive.status !== 0) {
    throw new Error(
      `The release ${commit} is not in this checkout's history: run \`git fetch --unshallow\`.`,
    )
  }
  // Suites run side by side, so each builds in a folder of its own, and the first to finish wins.
  mkdirSync(dirname(folder), { recursive: true })
  const unfinished = mkdtempSync(`${folder}-`)
  try {
    execFileSync('tar', ['-x'], { cwd: unfinished, input: archive.stdout })
    for (const script of ['scripts/setup.mjs', 'scripts/javascript.mjs']) {
      await runOutside([process.execPath, script], unfinished)
    }
    writeFileSync(join(unfinished, '.built'), '')
    chmodSync(unfinished, 0o755)
    renameSync(unfinished, folder)
  } catch (error) {
    rmSync(unfinished, { recursive: true, force: true })
    if (!existsSync(join(folder, '.built'))) throw error
  }
  return folder
}
