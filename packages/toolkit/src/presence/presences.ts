import { copyValue, share } from '../codec/values.ts'
import { checkTracked } from '../common/checks.ts'
import { Named } from '../common/named.ts'
import type { ClusterNode } from '../node/node.ts'
import { OnlineKeys } from './online-keys.ts'
import { Presence, type PresenceOptions } from './presence.ts'

const TRACKS = 'tracks:'

/** The presences of this process by name, with the keys that all processes track. */
export class Presences {
  private readonly byName = new Named<Presence>()
  private readonly node: ClusterNode
  /** Who is online by names that this process has not asked for. */
  private readonly unread = new Map<string, OnlineKeys>()
  private tracked = 0

  constructor(node: ClusterNode) {
    this.node = node
    node.state.watch(TRACKS, (member, id, value, former) =>
      this.update(`${member} ${id}`, value, former),
    )
  }

  get<Meta>(name: string, options: PresenceOptions): Presence<Meta> {
    const known = this.byName.get(name)
    if (known !== undefined) return known as Presence<Meta>
    const { node } = this
    const presence: Presence = new Presence<unknown>(name, options, {
      clock: node.clock,
      announce: (key, meta) => {
        checkTracked(key, meta)
        node.checkOpen('nobody can be tracked')
        const id = `${TRACKS}${++this.tracked}`
        node.state.set(id, [name, key, share(copyValue(meta))])
        return node.keepAlive.until(() => node.state.set(id, undefined))
      },
      used: () => {
        this.byName.keep(name, presence)
      },
      failed: (error) => {
        node.failed(`A listener of the presence "${name}"`, error, { kind: 'presence', name })
      },
    })
    this.byName.keep(name, presence)
    const keys = this.unread.get(name)
    if (keys !== undefined) presence.adopt(keys)
    this.unread.delete(name)
    return presence as Presence<Meta>
  }

  private update(by: string, value: unknown, former: unknown): void {
    const entry = value ?? former
    const [name, key, meta] = Array.isArray(entry) ? (entry as unknown[]) : []
    if (typeof name !== 'string' || typeof key !== 'string') {
      this.node.countMalformed()
      return
    }
    const presence = this.byName.get(name)
    if (presence === undefined) this.note(name, key, by, value === undefined ? undefined : { meta })
    else if (value === undefined) presence.went(key, by)
    else presence.came(key, by, meta)
  }

  private note(name: string, key: string, by: string, online: { meta: unknown } | undefined): void {
    const all = this.unread.get(name) ?? new OnlineKeys()
    if (online !== undefined) all.track(key, by, online.meta)
    else if (all.untrack(key, by)) all.delete(key)
    if (all.size > 0) this.unread.set(name, all)
    else this.unread.delete(name)
  }
}
