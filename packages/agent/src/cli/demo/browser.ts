export const openChoices = ['auto', 'always', 'never'] as const
export type OpenChoice = (typeof openChoices)[number]

export interface DesktopContext {
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly isTerminal: boolean
  readonly platform: NodeJS.Platform
}

/**
 * Decides whether to open the dashboard in a browser. With `auto`, it opens only on a local
 * desktop: not over SSH, not in CI, and not if the output is redirected.
 */
export function opensPage(
  choice: OpenChoice,
  { environment, isTerminal, platform }: DesktopContext,
): boolean {
  if (choice !== 'auto') return choice === 'always'
  const has = (name: string) => (environment[name] ?? '') !== ''
  if (!isTerminal || has('CI') || has('SSH_CONNECTION') || has('SSH_TTY')) return false
  if (platform === 'darwin' || platform === 'win32') return true
  return has('DISPLAY') || has('WAYLAND_DISPLAY')
}

export async function openPage(url: string): Promise<void> {
  const { default: open } = await import('open')
  const program = await open(url)
  program.on('error', () => {})
}

const parentCheckMs = 500

/**
 * Returns a signal that aborts when the parent process has exited. npm runs this program through a
 * shell, and a signal sent to npm kills that shell but does not reach us. Without this check, the
 * cluster would keep running.
 */
export function launcherGone(): AbortSignal {
  const gone = new AbortController()
  const launcher = process.ppid
  setInterval(() => process.ppid !== launcher && gone.abort(), parentCheckMs).unref()
  return gone.signal
}
