import { RELEASES } from '../../../../interop/releases.mjs'
import { Process } from '../../../support/index.ts'
import { build } from './go.ts'
import { ALL } from './kinds.ts'

// All of them before the first test, since a compiler would starve its probes. Mixed clusters
// have a member of v0.2.2 in every run.
const programs = {}
for (const release of new Set([...ALL, 'v0.2.2'])) programs[release] = await build('peer', release)

/** A process with members of the real memberlist: interop/peer/main.go. */
export class Peer extends Process {
  /** Of the module that it was built with, as in `v0.7.0`. */
  version = ''
  private readonly replies = new Map()
  private lastCall = 0

  static async start(release = RELEASES[0], host = undefined) {
    const peer = new Peer([programs[release]], { name: `peer ${release}`, host })
    peer.version = (await peer.event({ event: 'ready' })).version
    return peer
  }

  /** Such as `call('join', { member: 'a', addresses })`. Rejects with the text of Go's error. */
  async call(op, given = {}) {
    const id = ++this.lastCall
    this.writeLine(JSON.stringify({ id, op, ...given }))
    const { error, result } = await this.until(`the result of ${op}`, () => this.replies.get(id))
    if (error !== undefined) throw new Error(`${op}: ${error}`)
    return result
  }

  protected override receive(line) {
    if (line.event === undefined) this.replies.set(line.id, line)
    else super.receive(line)
  }
}
