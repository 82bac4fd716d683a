/** Tracks work in progress, so that a graceful stop can wait for it. */
export class Unfinished {
  private readonly promises = new Set<Promise<unknown>>()

  get size(): number {
    return this.promises.size
  }

  async track<Result>(work: Promise<Result>): Promise<Result> {
    this.promises.add(work)
    try {
      return await work
    } finally {
      this.promises.delete(work)
    }
  }

  /** Resolves when the work that is in progress now has ended. Later work is not awaited. */
  settled(): Promise<unknown> {
    return Promise.allSettled(this.promises)
  }
}

/** The work that `leave` and closing links wait for. */
export class UnfinishedWork {
  /** The calls of `sendReliable`. */
  readonly messages = new Unfinished()
  /** The calls of `request`, and the running handlers whose caller still waits. */
  readonly requests = new Unfinished()
}
