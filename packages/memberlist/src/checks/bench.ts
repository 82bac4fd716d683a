import type { Transport } from '../transport/transport.ts'
import { Recorder } from './recorder.ts'

/** The timeout of one check. A check that exceeds it is waiting for an event that never comes. */
export const LIMIT_MS = 45_000

export interface OpenOptions {
  /** The port to listen on. Default: any free port. */
  readonly port?: number
  /**
   * The maximum number of incoming streams that may be open at once. Default: the transport's own
   * limit, which must allow a few streams.
   */
  readonly maxStreams?: number
  /** The timeout that each stream starts with. Default: 10 s. */
  readonly streamTimeoutMs?: number
}

export interface TransportLab {
  /** Binds a new transport, always to the same IP address. Rejects if the port is taken. */
  open(options: OpenOptions): Promise<Transport>
}

export interface Node {
  readonly transport: Transport
  readonly recorder: Recorder
}

export class Bench {
  private readonly lab: TransportLab
  private readonly opened: Transport[] = []

  constructor(lab: TransportLab) {
    this.lab = lab
  }

  async node(options: OpenOptions = {}): Promise<Node> {
    const transport = await this.bound(options)
    const recorder = new Recorder()
    transport.start(recorder)
    return { transport, recorder }
  }

  async bound(options: OpenOptions = {}): Promise<Transport> {
    const transport = await this.lab.open(options)
    this.opened.push(transport)
    return transport
  }

  async clear(): Promise<void> {
    for (const transport of this.opened) await transport[Symbol.asyncDispose]()
  }
}

/** Checks by name. Each name is a sentence that describes the required behaviour. */
export type Checks = Readonly<Record<string, (bench: Bench) => Promise<void>>>

/** Creates one named check for each of the cases. */
export function each<Case>(
  cases: Readonly<Record<string, Case>>,
  name: (which: string) => string,
  check: (bench: Bench, given: Case) => Promise<void>,
): Checks {
  return Object.fromEntries(
    Object.entries(cases).map(([which, given]) => [name(which), (bench) => check(bench, given)]),
  )
}
