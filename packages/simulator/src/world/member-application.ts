import { MessageApplication, type Spreading } from './application.ts'
import { type Directory, type Disk, KeyValueReplica, type StoreBase } from './key-value.ts'

/**
 * The application of one process of a member: its user messages and, in some scenarios, a store.
 * Input that arrives during a call of the engine is queued, and `act` handles it afterwards.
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
    // The store starts once the engine runs and has its initial members.
    member.after(0, () => keyValue.start())
  }

  /** Queues a user message, which arrives during a call of the engine. */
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
