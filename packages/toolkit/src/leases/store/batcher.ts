export interface BatchLimits {
  /** The most items in one batch. */
  readonly size: number
  /** The most batches that run at once. */
  readonly concurrency: number
}

/** Runs an item at once if it can. Otherwise the item joins the next batch. */
export class Batcher<Item, Result> {
  private readonly queue: { readonly item: Item; resolve(result: Result): void }[] = []
  private readonly limits: BatchLimits
  private readonly run: (items: Item[]) => Promise<Result[]>
  private running = 0

  /** @param run must not reject */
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
