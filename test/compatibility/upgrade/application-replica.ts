import { Program } from '../../support/index.ts'
import { type Event, only, type Report } from './history.ts'
import { envOf, type Granted, Replica } from './replica.ts'

export interface ApplicationOptions {
  readonly postgresUrl?: string
  /** Whether the two releases decide claims in different stores. */
  readonly mayDiffer?: boolean
}

export class ApplicationReplica extends Replica {
  protected readonly process: Program

  constructor(
    id: string,
    history: Event[],
    checkout: string,
    join: string[],
    options: ApplicationOptions,
  ) {
    super(id, history)
    const args = [JSON.stringify({ checkout, name: id, join, ...options })]
    const file = new URL('application.mjs', import.meta.url)
    this.process = new Program(file, { name: id, args, env: envOf(history) })
    this.process.onEvent((report) => this.record(report as Report))
  }

  async start() {
    this.gossip = await this.process.call('gossip')
    await this.process.call('ready')
  }

  contents() {
    return this.process.call('contents')
  }

  missingWork(recent: Event[], peers: string[], granted: Granted) {
    // Finished streams move on in a deploy, so those of replaced processes can still be read.
    const everyone = only(this.history, 'started').map(({ by }) => by)
    return [
      ...this.lacks(recent, 'deleted'),
      ...this.lacks(recent, 'heard', peers),
      ...this.lacks(recent, 'answered', peers),
      ...this.lacks(recent, 'present', peers),
      ...this.lacks(recent, 'streamed', peers),
      ...this.lacks(recent, 'kept', everyone),
      ...(granted === 'to all' ? this.lacks(recent, 'locked') : []),
      ...(granted === 'to none' ? [] : this.missingClusterWork(recent)),
    ]
  }

  /** The work that needs a claim or lease at any one process. */
  private missingClusterWork(recent: Event[]) {
    return [
      ...this.lacks(recent, 'called'),
      ...(only(recent, 'claimed').length < 5 ? ['jobs are not claimed'] : []),
      ...(only(recent, 'singleton').length === 0 ? ['the singleton does not run'] : []),
    ]
  }
}
