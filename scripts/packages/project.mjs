// Projects as users have them.
import { execFile, spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { root } from './tarballs.mjs'

const projects = mkdtempSync(join(tmpdir(), 'hearsay-packages-'))
process.on('exit', () => rmSync(projects, { recursive: true, force: true }))

/** A folder outside of the checkout with a named package.json and nothing else; it goes with the process. */
export function emptyProject() {
  const folder = mkdtempSync(join(projects, 'project-'))
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: 'shop', private: true }))
  return folder
}

/** @returns the folder of a project with the tarballs, tools, compilers and the programs of test/packaging/tarballs */
export function install(tarballs, tools, compilers) {
  const folder = emptyProject()
  cpSync(join(root, 'test/packaging/tarballs'), folder, { recursive: true })
  npmInstall(folder, [
    ...tarballs.map(({ file }) => file),
    ...tools,
    ...compilers.map((version) => `typescript-${version}@npm:typescript@~${version}.0`),
  ])
  return folder
}

export function npmInstall(folder, names) {
  const quiet = ['--no-audit', '--no-fund', '--loglevel=error', '--prefer-offline']
  const { status, stderr } = spawnSync('npm', ['install', ...quiet, ...names], {
    cwd: folder,
    encoding: 'utf8',
    shell: process.platform === 'win32',
  })
  if (status !== 0) throw new Error(`npm install failed in an empty project: ${stderr}`)
}

/** Runs a program of the project to its end. @returns what it wrote if it failed, else nothing */
export async function complaint(folder, command, args) {
  try {
    await promisify(execFile)(command, args, { cwd: folder, timeout: 300_000 })
    return ''
  } catch ({ stdout, stderr, message }) {
    return `${stdout}${stderr}` || message
  }
}
