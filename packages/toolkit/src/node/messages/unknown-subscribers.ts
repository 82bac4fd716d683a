import type { LinkNode } from '@hearsay/memberlist/links'
import { RESERVED } from '../../common/checks.ts'
import { WarningInterval } from '../../common/warning-interval.ts'
import type { Logger } from '../../config/settings.ts'
import type { Clock } from '../../runtime/runtime.ts'
import { listNames } from '../health.ts'

/**
 * Keeps `publish` from wrongly reporting that a topic has no receivers just after this process has
 * joined.
 *
 * A peer may have subscribed long ago, while its list of subscriptions has not reached us yet. It
 * will still receive what we publish in the meantime. `publish` waits only one second for the list,
 * and then counts the peer as a receiver.
 */
export class UnknownSubscribers {
  private readonly names = new Set<string>()
  private readonly warnings = new WarningInterval()
  private readonly clock: Clock
  private readonly logger: Logger

  constructor(clock: Clock, logger: Logger) {
    this.clock = clock
    this.logger = logger
  }

  add(name: string): void {
    this.names.add(name)
  }

  delete(name: string): void {
    this.names.delete(name)
  }

  /**
   * Returns how many processes to add to the receiver count of a `publish` call, because their
   * subscriptions are still unknown and the message may yet reach them.
   */
  count(topic: string, links: LinkNode | undefined): number {
    const { names } = this
    if (names.size === 0 || links === undefined) return 0
    for (const name of names) if (links.hasSubscribed(name)) names.delete(name)
    const counted = [...names].filter((name) => links.mayDeliver(name))
    if (
      counted.length > 0 &&
      !topic.startsWith(RESERVED) &&
      this.warnings.admit(this.clock.now())
    ) {
      this.logger.warn(
        `The subscriptions of ${listNames(counted)} have not arrived in time, so the \`receivers\` ` +
          `of a publish on ${JSON.stringify(topic)} may be too high. That process is probably busy.`,
      )
    }
    return counted.length
  }
}
