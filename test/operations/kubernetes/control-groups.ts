// The control groups of a node. No namespace removes them, so the suite does.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { defer, eventually } from '../../support/index.ts'

const ROOT = '/sys/fs/cgroup'
export const CGROUP_VERSION = existsSync(join(ROOT, 'cgroup.controllers')) ? 2 : 1
/** A group competes for the processor like one process, but a node has about this many. */
const PROCESSES = 8

/** Makes a new group in every hierarchy, and returns their folders. */
export function createControlGroups(name: string): string[] {
  // In version 2, our own group cannot hand controllers down, since it has processes.
  const parents = CGROUP_VERSION === 2 ? [ROOT] : ownGroups()
  return parents.map((parent) => {
    const group = join(parent, name)
    mkdirSync(group)
    // The kernel takes a moment to end the processes of a node.
    defer(() => eventually(`${group} is removed`, () => remove(group), 60_000))
    configure(group)
    return group
  })
}

function ownGroups(): string[] {
  const lines = readFileSync('/proc/self/cgroup', 'utf8').trim().split('\n')
  return lines
    .map((line) => line.split(':'))
    .filter(([, controllers]) => controllers !== '')
    .map(([, controllers, path]) => join(ROOT, controllers.replace('name=', ''), path))
}

function configure(group: string): void {
  const set = (file: string, value: () => string | Buffer): void => {
    if (existsSync(join(group, file))) writeFileSync(join(group, file), value())
  }
  set('cpu.shares', () => String(PROCESSES * 1_024))
  set('cpu.weight', () => String(PROCESSES * 100))
  if (CGROUP_VERSION === 2) return
  // A new cpuset is empty, and takes no process until it has both.
  for (const file of ['cpuset.cpus', 'cpuset.mems']) {
    set(file, () => readFileSync(join(dirname(group), file)))
  }
}

function remove(group: string): void {
  for (const entry of readdirSync(group, { withFileTypes: true })) {
    if (entry.isDirectory()) remove(join(group, entry.name))
  }
  rmdirSync(group)
}
