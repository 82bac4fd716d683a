import { once } from 'node:events'
import { type Event, only, type Report } from './history.ts'
import { Replica } from './replica.ts'

export class ApplicationReplica extends Replica {
  constructor(id: string, history: Event[], checkout: string, join: string[]) {
    super(id, history, new URL('application.mjs', import.meta.url), [checkout, id, ...join])
  }

  async contents() {
    this.child.send('contents')
    const [map] = await once(this.child, 'message', { signal: AbortSignal.timeout(60_000) })
    return map
  }

  missingWork(recent: Event[], peers: string[]) {
    return [
      ...this.lacks(recent, 'deleted'),
      ...this.lacks(recent, 'heard', peers),
      ...this.lacks(recent, 'answered', peers),
      ...this.lacks(recent, 'present', peers),
      ...(only(recent, 'claimed').length < 5 ? ['jobs are not claimed'] : []),
      ...(only(recent, 'singleton').length === 0 ? ['the singleton does not run'] : []),
    ]
  }

  protected read(line: Report | { type: 'ready'; gossip: string }) {
    if (line.type === 'ready') this.gossip = line.gossip
    else this.record(line)
  }
}
