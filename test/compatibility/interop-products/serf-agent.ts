import assert from 'node:assert/strict'
import { eventually, freePort, installDebian, Process, run } from '../../support/index.ts'

export const debianSerf = await installDebian('serf')

/**
 * What passes between Serf and its own commands and scripts, in which no member has a part. A command
 * exits as soon as it has its answer, while the agent streams to it until the query ends.
 */
const OWN_LINES = [
  /agent\.ipc: (Failed to stream|failed to decode request header)/,
  /agent: Script .* slow/,
]

export class SerfAgent extends Process {
  /** Starts Debian's Serf. */
  static start(...given) {
    return SerfAgent.startAt(debianSerf, ...given)
  }

  static async startAt(path, cluster, name, ...more) {
    const [port, rpc] = [await freePort(), await freePort()]
    const bind = [`-bind=127.0.0.1:${port}`, `-rpc-addr=127.0.0.1:${rpc}`]
    const given = ['agent', `-node=${name}`, '-log-level=debug', ...bind, ...more]
    cluster.expectLine(...OWN_LINES)
    const agent = cluster.audits(new SerfAgent([path, ...given], { name }))
    Object.assign(agent, { path, address: `127.0.0.1:${port}`, rpc: `-rpc-addr=127.0.0.1:${rpc}` })
    await agent.printed('Serf agent running')
    return agent
  }

  command(name, ...given) {
    return run([this.path, name, this.rpc, ...given])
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
