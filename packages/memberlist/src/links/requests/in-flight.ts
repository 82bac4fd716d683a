import type { OutgoingContent } from '../content.ts'
import type { Numbered } from './codec.ts'

/**
 * The requests in flight to one peer, by id. They are kept in an array, because a long-lived `Map`
 * that changes constantly keeps its removed entries alive until the next full garbage collection.
 */
export class InFlight<Item extends Numbered<OutgoingContent>> {
  size = 0
  bytes = 0
  /** An item's index is its id modulo the length. At most half of the slots are used. */
  private slots: (Item | undefined)[] = [undefined, undefined]
  private lastId = 0

  /** Returns an id that was never used, and whose slot is free. */
  nextId(): number {
    if (2 * this.size >= this.slots.length) this.grow()
    const { slots } = this
    let id = ++this.lastId
    while (slots[id % slots.length] !== undefined) id = ++this.lastId
    return id
  }

  /** Adds an item, whose id must be the latest result of `nextId`. */
  add(item: Item): void {
    this.slots[item.id % this.slots.length] = item
    this.size++
    this.bytes += item.body.data.length
  }

  has(item: Item): boolean {
    return this.slots[item.id % this.slots.length] === item
  }

  /** Removes and returns a request. Returns undefined if no request with this id is in flight. */
  remove(id: number): Item | undefined {
    const index = id % this.slots.length
    const item = this.slots[index]
    if (item?.id !== id) return undefined
    this.slots[index] = undefined
    this.size--
    this.bytes -= item.body.data.length
    return item
  }

  /** The items that pass the test, oldest first. */
  select(test: (item: Item) => boolean = () => true): Item[] {
    const items = this.slots.filter((item): item is Item => item !== undefined && test(item))
    return items.sort((one, other) => one.id - other.id)
  }

  private grow(): void {
    const slots = Array.from<Item | undefined>({ length: 2 * this.slots.length })
    for (const item of this.select()) slots[item.id % slots.length] = item
    this.slots = slots
  }
}
