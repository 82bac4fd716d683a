import { MessageApplication, type Spreading } from './application.ts'
import { type Directory, type Disk, KeyValueReplica, type StoreBase } from './key-value.ts'

/**
 * The simulated application in one process of a member. It handles user messages and, in some
 * scenarios, runs a key/value store. The engine reports messages and membership changes in the
 * middle of a call, so they are queued, and `act` handles them after that call has returned.
 */
export class MemberApplication {
  readonly messages: MessageApplication
  readonly keyValue: KeyValueReplica | undefined = undefined
  /** Whether any input is queued for `act`. Usually there is none. */
  private isNoted = false

  constructor(world: Spreading & Directory, member: StoreBase, disk: Disk | undefined) {
    this.messages = new MessageApplication(world, member)
    if (disk === undefined) return
    const keyValue = new KeyValueReplica(world, member, disk)
    this.keyValue = keyValue
    // Defer the start of the store, so that the engine is running and has its initial members by
    // then.
    member.after(0, () => keyValue.start())
  }

  /** Queues a user message until the next call of `act`. */
  received(bytes: Uint8Array): void {
    this.isNoted = true
    this.messages.received(bytes)
  }

  memberChanged(name: string, isUp: boolean): void {
    this.isNoted = true
    this.keyValue?.memberChanged(name, isUp)
  }

  /** Handles the queued messages and membership changes. */
  act(): void {
    if (!this.isNoted) return
    this.isNoted = false
    this.messages.act()
    this.keyValue?.act()
  }
}
