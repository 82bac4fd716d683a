import type { Surroundings } from './streams.ts'

/** In raw mode, Ctrl-C, Ctrl-\ and Ctrl-Z arrive as characters instead of as signals. */
const quitKeys = ['q', 'Q', '\u0003', '\u001c']
const suspendKey = '\u001a'

/** Reads a terminal's keys without echoing them, for a view that runs until the user quits. */
export class Keyboard {
  private readonly stdin: Surroundings['stdin']
  private readonly onQuit: () => void

  constructor(stdin: Surroundings['stdin'], onQuit: () => void) {
    this.stdin = stdin
    this.onQuit = onQuit
    stdin.setRawMode?.(true)
    // Reading fails when the terminal is closed.
    stdin.on('data', this.onKeys).on('error', onQuit)
  }

  close(): void {
    this.stdin.off('data', this.onKeys).pause()
    this.stdin.setRawMode?.(false)
  }

  private readonly onKeys = (bytes: Buffer): void => {
    const keys = bytes.toString()
    // Keys such as F2 send escape sequences that contain a letter.
    if (keys.startsWith('\u001b')) return
    if (quitKeys.some((key) => keys.includes(key))) this.onQuit()
    else if (keys.includes(suspendKey) && process.platform !== 'win32') this.suspend()
  }

  /** Stops the whole foreground job, as the terminal would. `kill` returns when the job continues. */
  private suspend(): void {
    this.stdin.setRawMode?.(false)
    process.kill(0, 'SIGTSTP')
    this.stdin.setRawMode?.(true)
  }
}
