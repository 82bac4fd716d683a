import { fileURLToPath } from 'node:url'
import { Program } from './program.mjs'

const hearsay = fileURLToPath(new URL('../../../packages/agent/bin/hearsay.js', import.meta.url))
const local = '127.0.0.1:0'

/** An agent of ours in a process of its own, with its key/value store. */
export class OurAgent extends Program {
  /** @param given what `hearsay agent` is given besides */
  static async start(cluster, name, ...given) {
    const free = ['--bind', local, '--http', local, '-o', 'ndjson']
    const agent = new OurAgent(
      process.execPath,
      [hearsay, 'agent', '--name', name, ...free, ...given],
      name,
    )
    cluster.alsoStops(agent)
    const { line } = await agent.says(/"event":"ready"/, { timeoutMs: 60_000 })
    agent.http = JSON.parse(line).http
    agent.gossip = JSON.parse(line).gossip
    return agent
  }

  async put(key, value) {
    const response = await fetch(`http://${this.http}/v1/kv/${key}`, { method: 'PUT', body: value })
    if (!response.ok) throw new Error(await response.text())
  }

  /** Whatever the store does of itself has been done by then, several times over. */
  async writesForAWhile() {
    const until = Date.now() + 3_000
    for (let turn = 0; Date.now() < until; turn++) await this.put(`key-${turn}`, 'value')
  }
}
