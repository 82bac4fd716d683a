import { checkTracked } from '../common/checks.ts'
import type { Stop } from '../common/emitter.ts'
import { Named } from '../common/named.ts'
import { Presence, type PresenceOptions } from './presence.ts'

const TRACKS = 'tracks:'

export interface PresencesRoad {
  /** Tells all processes, until the returned function is called. */
  readonly say: (id: string, value: unknown) => Stop
  readonly failed: (what: string, error: unknown) => void
}

/** The presences of this process by name, with the keys that all processes track. */
export class Presences {
  private readonly byName = new Named<Presence>()
  private readonly road: PresencesRoad
  /** Who is online by names that this process has not asked for: each by the call that tracks it. */
  private readonly unread = new Map<string, Map<string, readonly [key: string, meta: unknown]>>()
  private tracked = 0

  constructor(road: PresencesRoad) {
    this.road = road
  }

  get<Meta>(name: string, options: PresenceOptions): Presence<Meta> {
    const known = this.byName.get(name)
    if (known !== undefined) return known as Presence<Meta>
    const presence: Presence = new Presence<unknown>(name, options, {
      announce: (key, meta) => {
        checkTracked(key, meta)
        return this.road.say(`${TRACKS}${++this.tracked}`, [name, key, meta])
      },
      used: () => {
        this.byName.keep(name, presence)
      },
      failed: (error) => {
        this.road.failed(`A listener of the presence "${name}"`, error)
      },
    })
    this.byName.keep(name, presence)
    for (const [by, [key, meta]] of this.unread.get(name) ?? []) presence.came(key, by, meta)
    this.unread.delete(name)
    return presence as Presence<Meta>
  }

  /** Handles an entry of the directory. Returns false if it is not about a presence. */
  entered(member: string, id: string, value: unknown, former: unknown): boolean {
    if (!id.startsWith(TRACKS)) return false
    const by = `${member} ${id}`
    const [name, key, meta] = (value ?? former) as [string, string, unknown]
    const presence = this.byName.get(name)
    if (presence === undefined) this.note(name, by, value === undefined ? undefined : [key, meta])
    else if (value === undefined) presence.went(key, by)
    else presence.came(key, by, meta)
    return true
  }

  private note(name: string, by: string, online: readonly [string, unknown] | undefined): void {
    const all = this.unread.get(name) ?? new Map<string, readonly [string, unknown]>()
    if (online === undefined) all.delete(by)
    else all.set(by, online)
    if (all.size > 0) this.unread.set(name, all)
    else this.unread.delete(name)
  }
}
