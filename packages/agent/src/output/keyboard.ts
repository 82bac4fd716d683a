import { ReadStream } from 'node:tty'
import { isBackgroundJob } from './shell-job.ts'
import type { ProcessIo } from './streams.ts'

/** In raw mode, Ctrl-C, Ctrl-\ and Ctrl-Z arrive as characters instead of as signals. */
const quitKeys = ['q', 'Q', '\u0003', '\u001c']
const suspendKey = '\u001a'

/**
 * Reads key presses from a terminal without echoing them, for a view that runs until the user
 * quits. A background job reads no keys, because the system would stop it for using the terminal.
 */
export class Keyboard {
  isReading = false
  private readonly stdin: ProcessIo['stdin']
  private readonly onQuit: () => void

  constructor(stdin: ProcessIo['stdin'], onQuit: () => void) {
    this.stdin = stdin
    this.onQuit = onQuit
    // A read error means that the terminal was closed, so treat it as quitting.
    stdin.on('error', onQuit)
    this.open()
  }

  close(): void {
    if (!this.isReading) return
    this.isReading = false
    this.stdin.off('data', this.onKeys).pause()
    this.stdin.setRawMode?.(false)
  }

  private open(): void {
    if (this.stdin instanceof ReadStream && isBackgroundJob()) return
    this.isReading = true
    this.stdin.setRawMode?.(true)
    this.stdin.on('data', this.onKeys).resume()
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
    this.close()
    process.kill(0, 'SIGTSTP')
    this.open()
  }
}
