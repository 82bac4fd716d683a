interface Waiter {
  /** It is undefined once the waiter has given up. */
  admit: (() => void) | undefined
  next: Waiter | undefined
}

/** Admits a limited number of callers at a time, in the order in which they came. */
export class Semaphore {
  /** The number of callers that are admitted. */
  inUse = 0
  private readonly size: number
  private first: Waiter | undefined
  private last: Waiter | undefined

  constructor(size: number) {
    this.size = size
  }

  /** Resolves with false if `givenUp` resolves first. After true, the caller has to `leave`. */
  async enter(givenUp?: Promise<unknown>): Promise<boolean> {
    if (this.inUse < this.size) {
      this.inUse++
      return true
    }
    return await new Promise((resolve) => {
      const waiter: Waiter = { admit: () => resolve(true), next: undefined }
      if (this.first === undefined || this.last === undefined) this.first = waiter
      else this.last.next = waiter
      this.last = waiter
      void givenUp?.then(() => {
        waiter.admit = undefined
        resolve(false)
        this.skipGivenUp()
      })
    })
  }

  leave(): void {
    const { first } = this
    this.first = first?.next
    this.skipGivenUp()
    if (first === undefined) this.inUse--
    else first.admit?.()
  }

  private skipGivenUp(): void {
    while (this.first !== undefined && this.first.admit === undefined) this.first = this.first.next
  }
}
