import { type Environment, type Host, Program } from '../../support/index.ts'
import type * as App from './app.ts'
import type { EventType, History, HistoryEvent } from './history.ts'

/** One process of the application in `app.ts`. */
export class Replica extends Program<typeof App, Omit<HistoryEvent, 'who'>> {
  readonly host: Host
  private readonly history: History

  /** @param wrapper a command that starts Node.js */
  constructor(
    name: string,
    host: Host,
    history: History,
    variables: Environment,
    wrapper: readonly string[],
  ) {
    const env = { HEARSAY_NAME: name, ...variables }
    const node = [...wrapper, process.execPath]
    super(new URL('app.ts', import.meta.url), { name, host, env, node })
    this.host = host
    this.history = history
    this.onEvent((event) => history.add({ ...event, who: name }))
    this.child.on('exit', () => this.note('exit'))
  }

  /** False as soon as it is told to end. */
  get isWanted(): boolean {
    return !this.child.killed
  }

  saw(type: EventType, text: string): boolean {
    return this.history
      .of(type)
      .some(({ who, detail }) => who === this.name && detail.includes(text))
  }

  /** Whether both a warning and `health()` contain this text. */
  async reports(text: string): Promise<boolean> {
    const { reasons } = await this.call('health')
    return this.saw('warning', text) && reasons.some(({ message }) => message.includes(text))
  }

  losePower(): void {
    this.host.unplug()
    this.signal('SIGKILL')
    this.note('killed')
  }

  private note(type: EventType): void {
    this.history.add({ at: Date.now(), who: this.name, type, detail: '' })
  }
}
