import { spawnSync } from 'node:child_process'

/**
 * Whether another job is in the foreground of our terminal, as after `&`, `bg` or `timeout`. A shell
 * runs each job in a process group of its own. Node has no API for those, so we ask `ps`.
 */
export function isBackgroundJob(): boolean {
  if (process.platform === 'win32') return false
  const words = ['-o', 'pgid=', '-o', 'tpgid=', '-p', String(process.pid)]
  const ps = spawnSync('ps', words, { encoding: 'utf8' })
  if (ps.status !== 0) return false
  const [group, foregroundGroup] = ps.stdout.trim().split(/\s+/).map(Number)
  return foregroundGroup > 0 && foregroundGroup !== group
}
