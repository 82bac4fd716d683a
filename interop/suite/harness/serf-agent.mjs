import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { find } from '../../../scripts/debian.mjs'
import { eventually } from './eventually.mjs'
import { freePort, Program } from './program.mjs'

const run = promisify(execFile)

export class SerfAgent extends Program {
  /** Starts Debian's Serf. */
  static start(...given) {
    return SerfAgent.startAt(find('serf'), ...given)
  }

  static async startAt(path, cluster, name, ...more) {
    const [port, rpc] = [await freePort(), await freePort()]
    const bind = [`-bind=127.0.0.1:${port}`, `-rpc-addr=127.0.0.1:${rpc}`]
    const given = ['agent', `-node=${name}`, '-log-level=debug', ...bind, ...more]
    const agent = new SerfAgent(path, given, name)
    Object.assign(agent, { path, address: `127.0.0.1:${port}`, rpc: `-rpc-addr=127.0.0.1:${rpc}` })
    cluster.alsoStops(agent)
    await agent.says(/Serf agent running/, { timeoutMs: 30_000 })
    return agent
  }

  async command(name, ...given) {
    const { stdout } = await run(this.path, [name, this.rpc, ...given])
    return stdout
  }

  async members() {
    const { members } = JSON.parse(await this.command('members', '-detailed', '-format=json'))
    return members
  }

  async shows(name, expected) {
    await eventually(
      `serf members shows ${name}`,
      async () => {
        const member = (await this.members()).find((each) => each.name === name)
        assert.deepEqual({ status: member?.status, tags: member?.tags }, expected)
      },
      30_000,
    )
  }
}
