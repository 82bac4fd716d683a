import { AsyncLocalStorage } from 'node:async_hooks'
import type { ClusterNode } from '../node/node.ts'
import type { Clock } from '../runtime/runtime.ts'
import type { ObjectId } from './placement.ts'
import type { Origin } from './protocol.ts'

const storage = new AsyncLocalStorage<Task>()
/** Up to its first `await`, a task is known without the storage. */
let onStack: Task | undefined

interface Call {
  readonly startedAt: number
}

/** One `open`, call or `close` of an object. */
export class Task {
  readonly name: string
  readonly startedAt: number
  readonly isTracked: boolean
  readonly origin: Origin | undefined
  isRunning = true
  isStuck = false
  /** It has outlasted half of `timeoutMs`. */
  isSlow = false
  /** Is called when one of its calls ends while it runs. */
  onAnswer: (() => void) | undefined
  /** Its known calls of objects that have no answer yet, oldest first, and when they last changed. */
  private unanswered: Map<Call, ObjectId> | undefined
  private changedAt = 0

  constructor(name: string, startedAt: number, isTracked: boolean, origin: Origin | undefined) {
    this.name = name
    this.startedAt = startedAt
    this.isTracked = isTracked
    this.origin = origin
  }

  run<Result>(work: () => Result): Result {
    return this.isTracked ? storage.run(this, work) : runOnStack(this, work)
  }

  called(call: Call, object: ObjectId): void {
    this.unanswered ??= new Map()
    this.unanswered.set(call, object)
    this.changedAt = call.startedAt
  }

  answered(call: Call, now: number): void {
    this.unanswered?.delete(call)
    this.changedAt = now
    if (this.isRunning) this.onAnswer?.()
  }

  /** The object of its oldest unanswered call, unless that is too recent to have made the task slow. */
  calledObject(now: number): ObjectId | undefined {
    const [call, object] = this.unanswered?.entries().next().value ?? []
    return call !== undefined && call.startedAt <= (this.startedAt + now) / 2 ? object : undefined
  }

  hasWaitedSince(time: number): boolean {
    return (this.unanswered?.size ?? 0) > 0 && this.changedAt <= time
  }
}

function runOnStack<Result>(task: Task, work: () => Result): Result {
  const outer = onStack
  onStack = task
  try {
    return work()
  } finally {
    onStack = outer
  }
}

/** Tells the calls that objects make, which are nested, from those of the rest of the program. */
export class Tasks {
  /**
   * Before Node 24, an `AsyncLocalStorage` slows every promise of the process. So it is used only
   * where closing depends on it: with concurrent objects, and while the process leaves.
   */
  isTracking = false
  /** Until then, any code may belong to a task that is not tracked. */
  guessUntil = Number.POSITIVE_INFINITY
  private readonly clock: Clock
  private untracked = 0

  constructor({ clock }: ClusterNode) {
    this.clock = clock
  }

  /** The task whose code runs now, if that is known. */
  get current(): Task | undefined {
    const task = storage.getStore() ?? onStack
    return task?.isRunning === true ? task : undefined
  }

  /** Whether the code that runs now belongs to a task, or might. */
  get isNested(): boolean {
    return this.current !== undefined || (this.untracked > 0 && this.clock.now() < this.guessUntil)
  }

  begin(name: string, origin: Origin | undefined): Task {
    const isTracked = this.isTracking || origin !== undefined
    if (!isTracked) this.untracked++
    return new Task(name, this.clock.now(), isTracked, origin)
  }

  end(task: Task): void {
    if (task.isRunning && !task.isTracked) this.untracked--
    task.isRunning = false
  }
}
