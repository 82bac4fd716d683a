// The storage's thread runs its real program in steps of the virtual process.
import { EventEmitter } from 'node:events'
import type { Transferable } from 'node:worker_threads'
import { currentProcess } from '../scheduler.ts'

/** Runs the thread's program with this `node:worker_threads`, and these globals. */
export type Program = (threads: object, globals: ThreadGlobals) => void
export type ThreadGlobals = ReturnType<typeof timersOf>

interface Timer {
  isCleared: boolean
  unref(): Timer
}

export function workerFor(program: Program): unknown {
  return class VirtualWorker extends EventEmitter {
    private readonly process = currentProcess()
    private readonly port = new EventEmitter()
    private readonly inbox: unknown[] = []
    private hasEnded = false

    constructor(_program: unknown, { workerData }: { workerData: unknown }) {
      super()
      const postMessage = (message: unknown, transfer: Transferable[] = []): void => {
        const reply = structuredClone(message, { transfer })
        void Promise.resolve().then(() => this.isRunning() && this.emit('message', reply))
      }
      const parentPort = Object.assign(this.port, { postMessage })
      program(
        { parentPort, workerData },
        timersOf((task) => this.step(task)),
      )
    }

    postMessage(message: unknown, transfer: Transferable[] = []): void {
      this.inbox.push(structuredClone(message, { transfer }))
      // Operations take different times, but messages stay in order.
      void this.process.operate('a job of the thread', () =>
        this.step(() => this.port.emit('message', this.inbox.shift())),
      )
    }

    ref(): void {
      // A virtual process runs until it is stopped.
    }

    unref(): void {
      // A virtual process runs until it is stopped.
    }

    terminate(): Promise<number> {
      this.hasEnded = true
      this.emit('exit', 1)
      return Promise.resolve(1)
    }

    private isRunning(): boolean {
      return this.process.isAlive && !this.hasEnded
    }

    private step(task: () => void): void {
      try {
        if (this.isRunning()) task()
      } catch (error) {
        if (!this.isRunning()) return
        this.emit('error', error)
        void this.terminate()
      }
    }
  }
}

function timersOf(step: (task: () => void) => void) {
  const process = currentProcess()
  const after = (task: () => void, delayMs = 0): Timer => {
    const timer: Timer = { isCleared: false, unref: () => timer }
    process.after(delayMs, () => timer.isCleared || step(task))
    return timer
  }
  const clear = (timer: Timer | undefined): void => {
    if (timer !== undefined) timer.isCleared = true
  }
  return {
    setTimeout: after,
    setImmediate: after,
    clearTimeout: clear,
    clearImmediate: clear,
    performance: { now: (): number => process.runtime.clock.now() },
  }
}
