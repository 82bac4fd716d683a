// A map that every member has. What travels is what the well-known Go example sends, so members written
// after it can share the same map:
//
//   message   "d" and a JSON array of { Action: "add" | "del", Data: { key: value } }
//   state     a JSON object of all keys, which both sides of a join take over
import type { Delegate, Memberlist } from '@hearsay/memberlist'

interface Change {
  readonly Action: 'add' | 'del'
  readonly Data: Readonly<Record<string, string>>
  /** Milliseconds and the writer's name; the greater one wins. Go ignores it, and sends none. */
  readonly Version?: string
}

export class Store {
  private readonly values = new Map<string, string>()
  /** Deleted keys keep theirs, so that a late copy of an older write cannot bring them back. */
  private readonly versions = new Map<string, string>()
  private list: Memberlist | undefined

  /** Whoever joins gets all keys along with the list of members. */
  readonly delegate: Delegate = {
    localState: () => Buffer.from(JSON.stringify(Object.fromEntries(this.values))),
    mergeRemoteState: (state, join) => {
      if (join) this.apply({ Action: 'add', Data: JSON.parse(Buffer.from(state).toString()) })
    },
  }

  /** From here on, changes go to the others and come from them. */
  attach(list: Memberlist): void {
    this.list = list
    list.on('message', ({ bytes }) => {
      const text = Buffer.from(bytes).toString()
      try {
        if (text.startsWith('d')) for (const change of JSON.parse(text.slice(1))) this.apply(change)
      } catch (error) {
        console.warn(`Dropped a message: ${String(error)}`)
      }
    })
  }

  get(key: string): string {
    return this.values.get(key) ?? ''
  }

  /** @throws MemberlistError ERR_TOO_LARGE if the change fits no packet. Nothing changes then. */
  write(Action: Change['Action'], key: string, value = ''): void {
    // Later than the write that it replaces, even if the clock of that one's member is ahead.
    const time = Math.max(Date.now(), Number.parseInt(this.versions.get(key) ?? '0', 10) + 1)
    this.apply({ Action, Data: { [key]: value }, Version: `${time} ${this.list?.local.name}` })
  }

  private apply({ Action, Data, Version }: Change): void {
    for (const [key, value] of Object.entries(Data)) {
      if (Version !== undefined) {
        // Gossip brings a change several times, and in any order.
        if (Version <= (this.versions.get(key) ?? '')) continue
        // A broadcast reaches a few members, so everybody passes on what is new. The name makes it
        // replace an older change of the key that is still being sent.
        const message = JSON.stringify([{ Action, Data: { [key]: value }, Version }])
        this.list?.broadcast(Buffer.from(`d${message}`), { name: key })
        this.versions.set(key, String(Version))
      }
      if (Action === 'add') this.values.set(key, String(value))
      else if (Action === 'del') this.values.delete(key)
    }
  }
}
