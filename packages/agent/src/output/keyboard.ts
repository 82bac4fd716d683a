import type { Surroundings } from './streams.ts'

/** In raw mode, Ctrl-C, Ctrl-\ and Ctrl-Z arrive as characters instead of as signals. */
const quitKeys = ['q', 'Q', '\u0003', '\u001c']
const suspendKey = '\u001a'

/**
 * Reads key presses from a terminal without echoing them, for a view that runs until the user
 * quits.
 */
export class Keyboard {
  private readonly stdin: Surroundings['stdin']
  private readonly onQuit: () => void

  constructor(stdin: Surroundings['stdin'], onQuit: () => void) {
    this.stdin = stdin
    this.onQuit = onQuit
    stdin.setRawMode?.(true)
    // A read error means that the terminal was closed, so treat it as quitting.
    stdin.on('data', this.onKeys).on('error', onQuit)
  }

  close(): void {
    this.stdin.off('data', this.onKeys).pause()
    this.stdin.setRawMode?.(false)
  }

  private readonly onKeys = (bytes: Buffer): void => {
    const keys = bytes.toString()
    // Ignore escape sequences, because keys such as F2 send one that contains the letter Q.
    if (keys.startsWith('\u001b')) return
    if (quitKeys.some((key) => keys.includes(key))) this.onQuit()
    else if (keys.includes(suspendKey) && process.platform !== 'win32') this.suspend()
  }

  /**
   * Suspends the whole foreground job, as Ctrl-Z normally does. `process.kill` returns when the job
   * is resumed.
   */
  private suspend(): void {
    this.stdin.setRawMode?.(false)
    process.kill(0, 'SIGTSTP')
    this.stdin.setRawMode?.(true)
  }
}
