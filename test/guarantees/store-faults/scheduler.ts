import type { Disk } from './disk/disk.ts'

/** What the replaced modules need to know about the process that calls them. */
export interface VirtualProcess {
  readonly id: number
  readonly isAlive: boolean
  /** The process stands still until then. Its steps run afterwards, in their order. */
  readonly pausedUntil: number
  readonly disk: Disk
  readonly runtime: { readonly clock: { now(): number } }
  wallNow(): number
  after(delayMs: number, task: () => void): void
  /** Announces a disk operation within a step. The process can die at it. */
  reach(name: string): void
  /** Runs a disk operation a moment later. The process can die before it, or before it returns. */
  operate<Result>(name: string, operation: () => Result): Promise<Result>
}

interface Step {
  at: number
  readonly process: VirtualProcess | undefined
  run: (() => void) | undefined
}

let current: VirtualProcess | undefined

/** All promises settle within the step that resolved them, so a step has one process throughout. */
export function currentProcess(): VirtualProcess {
  if (current === undefined) throw new Error('The disk was used outside a step of a process.')
  return current
}

/** Virtual time that can skip days. Timers that come due meanwhile fire once, afterwards. */
export class Scheduler {
  now = 0
  steps = 0
  private skippedMs = 0
  /** The next one last. There are only a few dozen. */
  private readonly queue: Step[] = []

  /** The time in which processes could work. */
  get workedMs(): number {
    return this.now - this.skippedMs
  }

  /** The task does not run if its process has died by then. Returns a function that cancels it. */
  after(delayMs: number, process: VirtualProcess | undefined, run: () => void): () => void {
    const step: Step = { at: this.now + delayMs, process, run }
    this.insert(step)
    return () => {
      step.run = undefined
    }
  }

  skip(ms: number): void {
    this.now += ms
    this.skippedMs += ms
  }

  run(ms: number, afterStep: () => void): Promise<void> {
    const end = this.now + ms
    return new Promise((resolve) => {
      // A tick that a microtask queues runs once all microtasks have, and costs less than a turn.
      const queueTick = (): void => process.nextTick(next)
      const next = (): void => {
        afterStep()
        if (this.runNext(end)) void settled.then(queueTick)
        else resolve()
      }
      void settled.then(queueTick)
    })
  }

  private insert(step: Step): void {
    const { queue } = this
    let place = queue.length
    for (; place > 0 && queue[place - 1].at <= step.at; place--) queue[place] = queue[place - 1]
    queue[place] = step
  }

  private runNext(end: number): boolean {
    for (
      let step = this.queue.at(-1);
      step !== undefined && step.at <= end;
      step = this.queue.at(-1)
    ) {
      this.queue.pop()
      if (step.run === undefined || step.process?.isAlive === false) continue
      this.now = Math.max(this.now, step.at)
      if (step.process !== undefined && step.process.pausedUntil > this.now) {
        this.insert(Object.assign(step, { at: step.process.pausedUntil }))
        continue
      }
      this.steps++
      current = step.process
      step.run()
      return true
    }
    this.now = end
    current = undefined
    return false
  }
}

const settled = Promise.resolve()
