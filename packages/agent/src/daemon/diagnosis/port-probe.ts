import { connect, type Socket } from 'node:net'
import { localFailure } from '@hearsay/memberlist/internal'

/**
 * The result of connecting to a member's gossip port.
 * - `refused`: the host is up and the process is gone.
 * - `open`: the port accepts connections, but no member answers there.
 * - `expired`: the port presents a TLS certificate that has expired.
 * - `lacks-key`: a member answers that it cannot decrypt our message.
 * - `other-key`, `other-label`: a member answers with a gossip key or label that we do not have.
 * - `silent`: not even the host answers.
 * - `answers`: the port accepts connections, and the `Handshake` has succeeded.
 * - `untested`: this agent could not open a connection, for example for lack of file descriptors.
 */
export type Reachability =
  | 'refused'
  | 'open'
  | 'expired'
  | 'lacks-key'
  | 'other-key'
  | 'other-label'
  | 'silent'
  | 'answers'
  | 'untested'

export interface Target {
  readonly name: string
  readonly host: string
  readonly port: number
}

interface ProbeResult {
  readonly result: Reachability
  readonly at: number
}

const connectMs = 1_000
const againMs = 10_000
/**
 * The results from hosts that answer quickly. A new attempt is worth waiting for, because the
 * process may have been repaired, restarted or stopped since.
 */
const quickResults: readonly Reachability[] = ['refused', 'lacks-key', 'other-key', 'other-label']
/** Finds out what answers on an open port. Never rejects. */
export type Handshake = (target: Target) => Promise<Reachability>

/**
 * The maximum number of concurrent connection attempts. Further members wait for the next probe.
 */
const maxAttempts = 64
const keepAliveMs = 5_000

/**
 * Connects to the gossip ports of members that may be gone.
 *
 * A frozen process never accepts its connections. Repeated attempts would fill its listen backlog,
 * and the port would then look dead. So if a port is open but no member answers, we keep that one
 * connection instead of trying again. The kernel closes it when the process or its host goes away.
 */
export class PortProbe implements Disposable {
  private readonly handshake: Handshake
  /**
   * The latest result for each target. `probe` removes the entries that are not among its targets,
   * which limits the size.
   */
  private readonly known = new Map<string, ProbeResult>()
  private readonly kept = new Map<string, Socket>()
  private readonly trying = new Map<string, Promise<void>>()

  constructor(handshake: Handshake) {
    this.handshake = handshake
  }

  /**
   * Probes the targets, and returns the results by name. It waits for targets that have no result
   * yet, or whose result is among `quickResults`. For the others it returns the previous result,
   * even if a new attempt is running.
   */
  async probe(targets: readonly Target[]): Promise<ReadonlyMap<string, Reachability>> {
    const wanted = new Map(targets.map((target) => [targetKey(target), target]))
    for (const key of this.known.keys()) if (!wanted.has(key)) this.forget(key)
    const now = performance.now()
    const waited: Promise<void>[] = []
    for (const [key, target] of wanted) {
      const known = this.known.get(key)
      const isDue = known === undefined || now - known.at > againMs
      if (isDue && !this.kept.has(key) && this.trying.size < maxAttempts) this.try(key, target)
      const trying = this.trying.get(key)
      const isAwaited = known === undefined || quickResults.includes(known.result)
      if (isAwaited && trying !== undefined) waited.push(trying)
    }
    await Promise.all(waited)
    return new Map(
      targets.flatMap((target) => {
        const known = this.known.get(targetKey(target))
        return known === undefined ? [] : [[target.name, known.result]]
      }),
    )
  }

  [Symbol.dispose](): void {
    for (const key of [...this.known.keys(), ...this.kept.keys()]) this.forget(key)
  }

  private forget(key: string): void {
    this.known.delete(key)
    this.disconnect(key)
  }

  private disconnect(key: string): void {
    const socket = this.kept.get(key)
    this.kept.delete(key)
    socket?.destroy()
  }

  private try(key: string, target: Target): void {
    const { host, port } = target
    const trying = new Promise<void>((resolve) => {
      const found = (result: Reachability): void => {
        clearTimeout(timer)
        this.known.set(key, { result, at: performance.now() })
        this.trying.delete(key)
        resolve()
      }
      const socket = connect({ host, port })
      const timer = setTimeout(() => {
        // In an overloaded process, this timer may fire although the connection has already opened.
        // So let the event loop poll the socket once more before we give up.
        setImmediate(() => {
          if (!socket.connecting) return
          socket.destroy()
          found('silent')
        })
      }, connectMs)
      socket.unref()
      socket.once('connect', () => {
        socket.setKeepAlive(true, keepAliveMs)
        this.kept.set(key, socket)
        clearTimeout(timer)
        void this.handshake(target).then((result) => {
          // A port is not probed again while we keep its connection, so we would never notice a
          // renewed certificate or a corrected key.
          if (result !== 'open') this.disconnect(key)
          found(result)
        })
      })
      socket.once('close', () => {
        // Once the connection has closed, its result is outdated. Forget it, so that the next probe
        // connects again.
        if (this.kept.get(key) === socket) this.forget(key)
      })
      socket.on('error', (error: NodeJS.ErrnoException) => {
        if (this.kept.has(key)) return
        if (localFailure(error.code) !== undefined) found('untested')
        else found(error.code === 'ECONNREFUSED' ? 'refused' : 'silent')
      })
    })
    this.trying.set(key, trying)
  }
}

/**
 * The key includes the address, because a member may come back under the same name at another
 * address.
 */
function targetKey({ name, host, port }: Target): string {
  return `${name} ${host} ${port}`
}
