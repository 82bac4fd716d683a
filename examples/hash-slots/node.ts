// One member of a small Redis Cluster. It stores the values of the slots that it owns.
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { type Cluster, joinCluster, type Member } from 'hearsay'
import { type Reply, serve } from './redis-protocol.ts'
import { SLOTS, slotOf } from './slots.ts'

/** How long a value may remain at its previous owner after a membership change or a transfer. */
const MOVING_MS = 2_000
/** The maximum number of concurrent transfers. Without a limit, they would all time out. */
const AT_ONCE = 100

class Node {
  private readonly cluster: Cluster
  private readonly stopOwning: () => void
  private moves: Promise<void> = Promise.resolve()
  private readonly values = new Map<string, string>()
  /** Keys that were deleted during the last move, which a late copy must not bring back. */
  private readonly deleted = new Set<string>()
  private movingUntil = performance.now() + MOVING_MS

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.stopOwning = cluster.handle('take', (entry: [string, string]) => this.take(entry))
    cluster.handle('find', (key: string) => this.values.get(key) ?? null)
    cluster.on('rebalance', () => this.move())
  }

  async leave(): Promise<void> {
    this.stopOwning()
    await this.move()
    if (this.values.size > 0) console.error(`No member took ${this.values.size} values.`)
    await this.cluster.leave()
  }

  async answer([name, ...given]: readonly string[]): Promise<Reply> {
    const command = name.toUpperCase()
    const [key = '', value = ''] = given
    if (command === 'PING') return given.at(0) ?? { status: 'PONG' }
    if (command === 'QUIT') return { status: 'OK' }
    if (command === 'INFO') return 'cluster_enabled:1\r\nloading:0'
    if (command === 'CLUSTER') return this.describe(key.toUpperCase(), value)
    if (!['GET', 'SET', 'DEL'].includes(command)) return new Error(`ERR unknown command '${name}'`)
    // Ignoring an option such as NX would overwrite a value that the client wants to keep.
    if (given.length !== (command === 'SET' ? 2 : 1)) {
      return new Error('ERR Only GET key, SET key value and DEL key work here, without options.')
    }
    const slot = slotOf(key, 'latin1')
    const owner = this.ownerOf(slot)
    if (owner === undefined) return new Error('CLUSTERDOWN Too few members are there.')
    if (!this.owns(slot)) {
      return new Error(`MOVED ${slot} 127.0.0.1:${owner.meta['redis']}`)
    }
    if (command === 'SET') {
      this.values.set(key, value)
      this.deleted.delete(key)
      return { status: 'OK' }
    }
    const found = this.values.get(key) ?? (await this.find(key))
    if (command === 'GET') return found
    this.values.delete(key)
    if (this.isMoving) this.deleted.add(key)
    return Number(found !== null)
  }

  private get isMoving(): boolean {
    return performance.now() < this.movingUntil
  }

  private ownerOf(slot: number): Member | undefined {
    return this.cluster.owner(`slot ${slot}`, { handles: 'take' })
  }

  private owns(slot: number): boolean {
    return this.ownerOf(slot)?.name === this.cluster.self.name
  }

  private move(): Promise<void> {
    if (!this.isMoving) this.deleted.clear()
    this.movingUntil = performance.now() + MOVING_MS
    this.moves = this.moves.then(() => this.handOver())
    return this.moves
  }

  /**
   * Sends values to their new owners. A value that the new owner already has is newer, and wins.
   */
  private async handOver(): Promise<void> {
    const entries = this.values.entries()
    const give = async (): Promise<void> => {
      for (const [key, value] of entries) {
        const slot = slotOf(key, 'latin1')
        if (this.owns(slot)) continue
        // The request is routed by slot, so a member that does not own the slot refuses it.
        await this.cluster.ask({ owner: `slot ${slot}` }, 'take', [key, value])
        if (!this.owns(slot)) this.values.delete(key)
      }
    }
    // If the transfer fails, the value stays here until the next membership change.
    await Promise.allSettled(Array.from({ length: AT_ONCE }, give))
  }

  private take([key, value]: readonly [string, string]): void {
    this.movingUntil = performance.now() + MOVING_MS
    if (!this.values.has(key) && !this.deleted.has(key)) this.values.set(key, value)
  }

  private async find(key: string): Promise<string | null> {
    if (!this.isMoving || this.deleted.has(key)) return null
    const others = this.cluster.members.filter(({ name }) => name !== this.cluster.self.name)
    const answers = await Promise.allSettled(
      others.map((other) => this.cluster.ask<(key: string) => string | null>(other, 'find', key)),
    )
    for (const answer of answers)
      if (answer.status === 'fulfilled' && answer.value !== null) return answer.value
    return this.values.get(key) ?? null
  }

  /** Answers the commands with which clients discover the owners of the slots. */
  private describe(what: string, key: string): Reply {
    if (what === 'KEYSLOT') return slotOf(key, 'latin1')
    if (what === 'INFO') return 'cluster_state:ok'
    if (what !== 'SLOTS') return new Error(`ERR CLUSTER ${what} is not known here.`)
    const ranges: [number, number, Reply][] = []
    for (let slot = 0; slot < SLOTS; slot++) {
      const owner = this.ownerOf(slot)
      if (owner === undefined) continue
      ranges.push([slot, slot, ['127.0.0.1', Number(owner.meta['redis']), owner.name]])
    }
    return ranges
  }
}

const server = createServer()
const clients = new Set<Socket>()
server.listen(Number(process.argv[2] ?? 0), '127.0.0.1', async () => {
  const { port } = server.address() as AddressInfo
  // A client that connects early waits until this member has joined.
  const node = joinCluster({ meta: { redis: port } }).then((cluster) => new Node(cluster))
  server.on('connection', (socket) => {
    serve(socket, async (command) => (await node).answer(command))
    clients.add(socket)
    socket.once('close', () => clients.delete(socket))
  })
  const joined = await node
  process.once('SIGTERM', async () => {
    server.close()
    for (const socket of clients) socket.end()
    await joined.leave()
    process.exit()
  })
})
