// A client that follows redirects and caches each slot's owner, as Redis Cluster's clients do.
import { connect, type Socket } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { slotOf } from './slots.ts'

type Answer = string | null

/** A connection to one member. Replies arrive in the order of the commands. */
class Connection {
  private readonly socket: Socket
  private readonly waiting: { resolve(answer: Answer): void; reject(error: Error): void }[] = []
  private received = ''

  constructor(port: number) {
    this.socket = connect(port, '127.0.0.1').setEncoding('utf8').unref()
    this.socket.on('data', (text: string) => this.read(text))
    this.socket.on('error', () => this.socket.destroy())
    this.socket.on('close', () => {
      for (const { reject } of this.waiting.splice(0))
        reject(new Error(`Nobody answers at ${port}.`))
    })
  }

  get isOpen(): boolean {
    return !this.socket.destroyed
  }

  send(command: readonly string[]): Promise<Answer> {
    const parts = command.map((part) => `$${Buffer.byteLength(part)}\r\n${part}\r\n`)
    this.socket.write(`*${command.length}\r\n${parts.join('')}`)
    return new Promise((resolve, reject) => this.waiting.push({ resolve, reject }))
  }

  /** Our values contain no line breaks, so a reply is one line, or two with a length prefix. */
  private read(text: string): void {
    this.received += text
    for (;;) {
      const answer = /^(?:\$-1|[+:](.*)|-(.*)|\$\d+\r\n(.*))\r\n/.exec(this.received)
      if (answer === null) return
      this.received = this.received.slice(answer[0].length)
      const waiting = this.waiting.shift()
      if (answer[2] !== undefined) waiting?.reject(new Error(answer[2]))
      else waiting?.resolve(answer[1] ?? answer[3] ?? null)
    }
  }
}

export class Client {
  redirects = 0
  private readonly ports: () => readonly number[]
  private readonly connections = new Map<number, Connection>()
  private readonly portOfSlot = new Map<number, number>()

  /** @param ports the ports of some members, for the first connection */
  constructor(ports: () => readonly number[]) {
    this.ports = ports
  }

  async run(name: 'GET' | 'SET' | 'DEL', key: string, ...rest: string[]): Promise<Answer> {
    const slot = slotOf(key)
    let problem: unknown
    for (let attempt = 0; attempt < 10; attempt++) {
      // Members may briefly disagree about a slot's owner, so wait before retrying.
      if (attempt > 1) await pause(attempt * 100)
      const port = this.portOfSlot.get(slot) ?? this.ports()[attempt % this.ports().length]
      try {
        return await this.connection(port).send([name, key, ...rest])
      } catch (error) {
        problem = error
        const moved = /^MOVED \d+ .*:(\d+)$/.exec(error instanceof Error ? error.message : '')
        if (moved === null) this.portOfSlot.delete(slot)
        else {
          this.redirects++
          this.portOfSlot.set(slot, Number(moved[1]))
        }
      }
    }
    throw problem
  }

  private connection(port: number): Connection {
    let connection = this.connections.get(port)
    if (connection?.isOpen !== true) {
      connection = new Connection(port)
      this.connections.set(port, connection)
    }
    return connection
  }
}
