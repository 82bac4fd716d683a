import type { Clients, Feature } from '../../node/feature.ts'
import type { ClusterNode } from '../../node/node.ts'

/** Engine.IO's socket, which carries all namespaces of one client. */
interface Connection {
  readonly transport: { readonly name: string }
  /** Closes the connection. It sends buffered packets first, unless `discard` is true. */
  close(discard?: boolean): void
}

export interface ClientSocket {
  readonly conn: Connection
  /**
   * Creates the callback for an event that asks for an acknowledgement. Socket.IO's types do not
   * declare this method.
   */
  ack?: (id: number) => (...answer: unknown[]) => void
}

export interface EngineOwner {
  /** Undefined until the server is attached. */
  readonly engine?: { readonly clients: Readonly<Record<string, Connection>> }
}

/** How long a shutdown keeps a client connected while it waits for acknowledgements. */
const ACKNOWLEDGE_MS = 1_500

/**
 * Disconnects the clients of a leaving process. It closes their transports, because then Socket.IO
 * saves their sessions and they reconnect. After `socket.disconnect()`, neither happens.
 */
export class SocketClients implements Feature {
  private readonly node: ClusterNode
  /** The server of each open namespace. */
  private readonly servers = new Map<object, EngineOwner>()
  private readonly unanswered = new WeakMap<Connection, number>()
  private readonly watched = new WeakSet<ClientSocket>()
  /** The connections to close as soon as all their events have been acknowledged. */
  private readonly closeWhenIdle = new WeakSet<Connection>()

  constructor(node: ClusterNode) {
    this.node = node
  }

  /** @returns the function that removes the namespace */
  add(namespace: { readonly server: EngineOwner }): () => void {
    this.servers.set(namespace, namespace.server)
    return () => void this.servers.delete(namespace)
  }

  /** Counts the socket's events whose handlers have not answered yet. */
  watch(socket: ClientSocket): void {
    const ack = socket.ack?.bind(socket)
    if (ack === undefined || this.watched.has(socket)) return
    this.watched.add(socket)
    socket.ack = (id) => {
      const send = ack(id)
      let isOpen = true
      this.count(socket.conn, 1)
      return (...answer) => {
        send(...answer)
        if (isOpen) this.count(socket.conn, -1)
        isOpen = false
      }
    }
  }

  async disconnect(clients: Clients): Promise<boolean> {
    const { clock, leaving } = this.node
    if (this.connections(clients).length === 0) return false
    const closeIdle = (): boolean => {
      for (const connection of this.connections(clients)) {
        this.closeWhenIdle.add(connection)
        this.count(connection, 0)
      }
      return this.connections(clients).length === 0
    }
    await leaving.until(closeIdle, clock.now() + ACKNOWLEDGE_MS)
    let events = 0
    for (const connection of this.connections(clients)) {
      events += this.unanswered.get(connection) ?? 0
      connection.close(true)
    }
    if (events > 0) {
      leaving.warn(`The shutdown cuts off Socket.IO events that are not acknowledged: ${events}.`)
    }
    return true
  }

  /**
   * Disconnects clients once more. If the server is still listening, some may have reconnected
   * while this process was handing over its state.
   */
  completeWork(): Promise<unknown> {
    return this.disconnect('all')
  }

  private count(connection: Connection, change: number): void {
    const count = (this.unanswered.get(connection) ?? 0) + change
    this.unanswered.set(connection, count)
    if (count === 0 && this.closeWhenIdle.has(connection)) connection.close()
  }

  private connections(clients: Clients): Connection[] {
    const servers = [...new Set(this.servers.values())]
    const all = servers.flatMap(({ engine }) => Object.values(engine?.clients ?? {}))
    return clients === 'all' ? all : all.filter(({ transport }) => transport.name === 'polling')
  }
}
