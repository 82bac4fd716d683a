import { RESERVED } from './common/checks.ts'
import type { Logger } from './config/settings.ts'
import type { Limiter, LimiterOptions } from './limiter/limiter.ts'
import type { Limiters } from './limiter/limiters.ts'
import type { Maps } from './map/maps.ts'
import type { ReplicatedMap } from './map/replicated-map.ts'
import type { Presence, PresenceOptions } from './presence/presence.ts'
import type { Presences } from './presence/presences.ts'
import type { Topic } from './topics/topic.ts'
import type { Topics } from './topics/topics.ts'

interface Parts {
  readonly topics: Topics
  readonly presences: Presences
  readonly limiters: Limiters
  readonly maps: Maps
  readonly logger: Logger
}

/** What plugs use of a cluster: reserved names, and values that the host package may change. */
export class PlugDoor {
  private readonly parts: Parts

  constructor(parts: Parts) {
    this.parts = parts
  }

  topic<Data>(name: string): Topic<Data> {
    return this.parts.topics.get(RESERVED + name)
  }

  presence(name: string, options: PresenceOptions): Presence {
    return this.parts.presences.get(RESERVED + name, options)
  }

  limiter(name: string, options: LimiterOptions): Limiter {
    return this.parts.limiters.get(RESERVED + name, options)
  }

  map<Value>(name: string): ReplicatedMap<Value> {
    return this.parts.maps.get(RESERVED + name) as ReplicatedMap<Value>
  }

  warn(text: string): void {
    this.parts.logger.warn(text)
  }
}
