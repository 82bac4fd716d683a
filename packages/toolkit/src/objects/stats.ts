export interface ObjectStats {
  /**
   * The number of objects that live in this process, including those that are opening or closing.
   */
  readonly open: number
  readonly opened: number
  /**
   * The number of objects that were dropped because they lost their lease, or because their work
   * ran longer than `stuckMs`.
   */
  readonly lost: number
  /**
   * The number of calls that this process has made. `waiting` counts those that have no answer yet.
   */
  readonly calls: number
  readonly waiting: number
  /** The number of calls that this process's objects have run. */
  readonly handled: number
}

export class ObjectCounts implements ObjectStats {
  open = 0
  opened = 0
  lost = 0
  calls = 0
  waiting = 0
  handled = 0
}

export interface ListedObject {
  readonly type: string
  readonly id: string
  readonly queued: number
  /**
   * How long the object's oldest running call, `open` or `close` has been running, or 0 if the
   * object is idle.
   */
  readonly runningMs: number
  readonly isStuck: boolean
}
