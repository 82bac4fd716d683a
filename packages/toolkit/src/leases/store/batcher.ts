export interface BatchLimits {
  /** The maximum number of items in one batch. */
  readonly size: number
  /** The maximum number of batches that run at once. */
  readonly concurrency: number
}

/**
 * Processes items in batches. An item starts at once if the concurrency limit allows, and otherwise
 * joins the next batch.
 */
export class Batcher<Item, Result> {
  private readonly queue: { readonly item: Item; resolve(result: Result): void }[] = []
  private readonly limits: BatchLimits
  private readonly run: (items: Item[]) => Promise<Result[]>
  private running = 0

  /** @param run processes one batch and returns a result for each item. It must not reject. */
  constructor(limits: BatchLimits, run: (items: Item[]) => Promise<Result[]>) {
    this.limits = limits
    this.run = run
  }

  add(item: Item): Promise<Result> {
    return new Promise((resolve) => {
      this.queue.push({ item, resolve })
      if (this.running < this.limits.concurrency) void this.work()
    })
  }

  private async work(): Promise<void> {
    this.running++
    while (this.queue.length > 0) {
      const batch = this.queue.splice(0, this.limits.size)
      const results = await this.run(batch.map(({ item }) => item))
      for (const [index, each] of batch.entries()) each.resolve(results[index])
    }
    this.running--
  }
}
