// A map that is replicated to every member. It uses the messages of the well-known Go example, so
// programs based on that example can share the map:
//
//   message   "d" and a JSON array of { Action: "add" | "del", Data: { key: value } }
//   state     a JSON object of all keys, which both sides of a join take over
import type { Delegate, Memberlist } from '@hearsay/memberlist'

interface Change {
  readonly Action: 'add' | 'del'
  readonly Data: Readonly<Record<string, string>>
  /** The write's time in milliseconds and its writer. The higher version wins. Go sends none. */
  readonly Version?: string
}

export class Store {
  private readonly values = new Map<string, string>()
  /** Deleted keys keep their versions, so that a delayed older write cannot restore them. */
  private readonly versions = new Map<string, string>()
  private list: Memberlist | undefined

  /** A joining member receives all keys along with the member list. */
  readonly delegate: Delegate = {
    localState: () => JSON.stringify(Object.fromEntries(this.values)),
    mergeRemoteState: (state, join) => {
      if (join) this.apply({ Action: 'add', Data: JSON.parse(state.toString()) })
    },
  }

  /** Starts sending changes to the other members, and receiving theirs. */
  attach(list: Memberlist): void {
    this.list = list
    list.on('message', ({ bytes }) => {
      const text = bytes.toString()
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

  /** @throws MemberlistError ERR_TOO_LARGE if the change exceeds one packet; it is not applied */
  write(Action: Change['Action'], key: string, value = ''): void {
    // The new version must exceed the old one, even if the previous writer's clock is ahead.
    const time = Math.max(Date.now(), Number.parseInt(this.versions.get(key) ?? '0', 10) + 1)
    this.apply({ Action, Data: { [key]: value }, Version: `${time} ${this.list?.local.name}` })
  }

  private apply({ Action, Data, Version }: Change): void {
    for (const [key, value] of Object.entries(Data)) {
      if (Version !== undefined) {
        // Gossip delivers a change several times, and in any order.
        if (Version <= (this.versions.get(key) ?? '')) continue
        // A broadcast reaches only a few members, so every member relays new changes. A named
        // broadcast replaces a queued older change of the same key.
        const message = JSON.stringify([{ Action, Data: { [key]: value }, Version }])
        this.list?.broadcast(Buffer.from(`d${message}`), { name: key })
        this.versions.set(key, String(Version))
      }
      if (Action === 'add') this.values.set(key, String(value))
      else if (Action === 'del') this.values.delete(key)
    }
  }
}
