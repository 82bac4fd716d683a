import { randomBytes } from 'node:crypto'
import type { Process } from '../support/process.mjs'

const KEY = randomBytes(32).toString('base64')

export interface Member {
  readonly process: Process
  readonly name: string
  readonly address: string
}

/** One process for each member. Each member records when it sees the others come and go. */
export class Cluster {
  readonly members: Member[] = []
  private readonly startProcess: () => Promise<Process>
  private started = 0

  constructor(startProcess: () => Promise<Process>) {
    this.startProcess = startProcess
  }

  async fill(count: number): Promise<void> {
    while (this.members.length < count) {
      const member = await this.start()
      // With one seed, Go's gossip can miss a member, which then waits for a push/pull.
      const others = [...this.members]
      this.members.push(member)
      for (const { address } of others) {
        await member.process.call('pull', { index: 0, target: address })
      }
    }
    await this.untilComplete()
  }

  /** Resolves when every member lists all the others. */
  async untilComplete(): Promise<void> {
    const count = this.members.length
    await Promise.all(this.members.map(({ process }) => process.call('untilCount', { count })))
  }

  /** Starts a member that has not joined yet. */
  async start(): Promise<Member> {
    const process = await this.startProcess()
    const name = `member-${this.started++}`
    const request = { members: 1, name, key: KEY, compression: true, witness: true }
    const { addresses } = await process.call<{ addresses: string[] }>('start', request)
    return { process, name, address: addresses[0] }
  }

  end(): void {
    for (const { process } of this.members) process.kill()
  }
}
