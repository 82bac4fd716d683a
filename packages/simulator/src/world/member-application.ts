import { MessageApplication, type Spreading } from './application.ts'
import { type Directory, type Disk, KeyValueReplica, type StoreBase } from './key-value.ts'

/**
 * All that runs on top of one instance of a member: its messages, and a store where there is one. It
 * is called after the engine has returned, except for `received`.
 */
export class MemberApplication {
  readonly messages: MessageApplication
  readonly keyValue: KeyValueReplica | undefined = undefined
  /** Whether there may be something to do; mostly there is not. */
  private isNoted = false

  constructor(world: Spreading & Directory, member: StoreBase, disk: Disk | undefined) {
    this.messages = new MessageApplication(world, member)
    if (disk === undefined) return
    const keyValue = new KeyValueReplica(world, member, disk)
    this.keyValue = keyValue
    // The store starts once the engine runs and has its initial members.
    member.after(0, () => keyValue.start())
  }

  /** A user message has arrived, during a call of the engine. Only take note of it. */
  received(bytes: Uint8Array): void {
    this.isNoted = true
    this.messages.received(bytes)
  }

  memberChanged(name: string, isUp: boolean): void {
    this.isNoted = true
    this.keyValue?.memberChanged(name, isUp)
  }

  /** Handles what was noted. */
  act(): void {
    if (!this.isNoted) return
    this.isNoted = false
    this.messages.act()
    this.keyValue?.act()
  }
}
