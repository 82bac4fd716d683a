import { execFileSync } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { isatty } from 'node:tty'

const PM2_KILL_TIMEOUT_MS = 1_600

/** Information about the program that sent a signal. */
export interface Sender {
  /** True for a file watcher, which starts the next process only after this one has ended. */
  readonly isWatcher?: boolean
  /** How long PM2 waits before it kills the process. No other platform exposes this timeout. */
  readonly killTimeoutMs?: number | undefined
}

export function senderOf(signal: NodeJS.Signals, env = process.env): Sender {
  const isPm2 = env['pm_id'] !== undefined && signal === (env['PM2_KILL_SIGNAL'] ?? 'SIGINT')
  const timeoutMs = Number(env['kill_timeout']) || Number(env['PM2_KILL_TIMEOUT'])
  return {
    // nodemon sends SIGUSR2 to restart a process.
    isWatcher: signal === 'SIGUSR2' || isWatched(),
    killTimeoutMs: isPm2 ? timeoutMs || PM2_KILL_TIMEOUT_MS : undefined,
  }
}

/**
 * Whether a developer is waiting for the process to end, after pressing Ctrl-C or saving a file.
 * The signal alone does not show this, since PM2 and Fly.io send SIGINT, and file watchers send
 * SIGTERM.
 */
export function isHurried(signal: NodeJS.Signals, { isWatcher }: Sender): boolean {
  // SIGHUP means that the developer's terminal has closed.
  return isWatcher === true || signal === 'SIGHUP' || (signal === 'SIGINT' && hasTerminal())
}

function hasTerminal(): boolean {
  if ([0, 1, 2].some((descriptor) => isatty(descriptor))) return true
  // Tools that run npm scripts, such as concurrently, connect the script to pipes instead of the
  // terminal. So under npm, also check whether the process has a controlling terminal.
  if (process.env['npm_lifecycle_event'] === undefined) return false
  return (
    process.platform === 'win32' ||
    attempt(() => closeSync(openSync('/dev/tty', 'r')), false) !== false
  )
}

function isWatched(): boolean {
  if (process.env['WATCH_REPORT_DEPENDENCIES'] !== undefined) return true
  // tsx starts a program in the same way with and without `watch`, so we have to read the parent's
  // command line.
  if (!process.execArgv.some((each) => /tsx[\\/]dist[\\/]preflight/.test(each))) return false
  const { ppid } = process
  const read = (): string =>
    process.platform === 'linux'
      ? readFileSync(`/proc/${ppid}/cmdline`, 'utf8').replaceAll('\0', ' ')
      : execFileSync('ps', ['-o', 'args=', '-p', `${ppid}`], { encoding: 'utf8', timeout: 1_000 })
  return /(?:tsx|cli\.mjs) watch /.test(attempt(read, ''))
}

function attempt<Result, Fallback>(work: () => Result, fallback: Fallback): Result | Fallback {
  try {
    return work()
  } catch {
    return fallback
  }
}
