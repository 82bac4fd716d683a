// An interactive shell runs each command line as a job, in a process group of its own. Node has no
// API for process groups, so we ask `ps`. If `ps` is missing or fails, both checks return false.
import { spawnSync } from 'node:child_process'

interface ProcessStatus {
  readonly parent: number
  readonly group: number
  readonly foregroundGroup: number
  readonly command: string
}

/** Whether another job is in the foreground of our terminal, as after `&`, `bg` or `timeout`. */
export function isBackgroundJob(): boolean {
  const own = statusOf(process.pid)
  return own !== undefined && own.foregroundGroup > 0 && own.foregroundGroup !== own.group
}

/** Whether the command that began our job is neither `hearsay` nor a launcher that runs only it. */
export function isPartOfScript(): boolean {
  const own = statusOf(process.pid)
  if (own === undefined) return false
  const first = firstOfJob(own)
  return first !== own && !isLauncher(first.command, process.argv.slice(2))
}

const launcher = /(\S*node )?(\S*\/)?(npm|pnp[mx]|yarn|bunx?|sudo|doas)(-[\d.]+)?(\.[cm]?js)?/
const option = /(-u|--filter) \S+|-\S+|\w+=\S*|exec|dlx|run|x|node/
const hearsay = /(\S*\/)?@?hearsay(\/cli|\.js)?(@\S+)?/
const launch = new RegExp(`^${launcher.source}( (${option.source}))* ${hearsay.source}$`)

/**
 * Whether a command line only starts `hearsay` with these arguments, as `pnpm hearsay keys use ID`
 * and `sudo hearsay keys use ID` do. Any other program may be a script that nobody watches.
 */
export function isLauncher(command: string, words: readonly string[]): boolean {
  // npm rewrites its command line, and may leave arguments out.
  if (/^npm exec @?hearsay/.test(command)) return true
  const ending = ` ${words.join(' ')}`.replaceAll(/\s+/g, ' ').trimEnd()
  return command.endsWith(ending) && launch.test(command.slice(0, -ending.length))
}

/** Returns the oldest ancestor in the same job, or the process itself. */
function firstOfJob(child: ProcessStatus): ProcessStatus {
  const parent = statusOf(child.parent)
  return parent?.group === child.group ? firstOfJob(parent) : child
}

function statusOf(pid: number): ProcessStatus | undefined {
  if (process.platform === 'win32' || pid === 0) return undefined
  const columns = ['-o', 'ppid=', '-o', 'pgid=', '-o', 'tpgid=', '-o', 'args=']
  // Without `-ww`, `ps` may cut the command line off at the terminal's width.
  const ps = spawnSync('ps', ['-ww', ...columns, '-p', String(pid)], { encoding: 'utf8' })
  if (ps.status !== 0) return undefined
  const words = ps.stdout.trim().split(/\s+/)
  const [parent, group, foregroundGroup] = words.map(Number)
  return { parent, group, foregroundGroup, command: words.slice(3).join(' ') }
}
