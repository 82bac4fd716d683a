// Runs the programs for several hosts in the READMEs of the library and the store, unchanged.
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { createNetwork, Process, root, temporaryFolder } from '../../support/index.ts'

/** Installs the program on each host. `start(host, seeds)` runs it there, always in the same folder. */
async function deploy(readme, count) {
  const blocks = readFileSync(join(root, readme), 'utf8').matchAll(/^```[jt]s\n(.*?)^```/gms)
  const [, code] = [...blocks].find(([block]) => block.includes('CLUSTER_KEY'))
  const project = temporaryFolder()
  symlinkSync(join(root, 'node_modules'), join(project, 'node_modules'))
  writeFileSync(join(project, 'program.mjs'), code)
  const network = await createNetwork()
  const hosts = network.hosts(count)
  for (const { name } of hosts) mkdirSync(join(project, name))
  const start = (host, seeds = hosts, env = { CLUSTER_KEY: network.key }) => {
    const command = [process.execPath, '../program.mjs', ...seeds.map(({ address }) => address)]
    return new Process(command, { name: host.name, host, env, cwd: join(project, host.name) })
  }
  return { hosts, start }
}

describe("the program in the store's README", () => {
  const readme = 'packages/kv/README.md'

  it('replicates when a firewall opens only its three ports, and keeps its keys across restarts', async () => {
    const { hosts, start } = await deploy(readme, 3)
    for (const host of hosts) {
      host.drop('tcp flags & (syn | ack) == syn tcp dport != { 7946, 8946 }')
      host.drop('udp dport != 7946')
    }
    const [seed, second, third] = hosts
    const first = [start(seed, [seed]), start(second, [seed])]
    for (const each of first) await each.printed('ready: ')
    first[0].writeLine('color blue')
    await first[1].printed('color = blue')
    expect(await first[0].stop()).toBe(0)

    // The seed misses this write, and then joins only itself.
    first[1].writeLine('timeout 5s')
    await first[1].printed('timeout = 5s')
    const restarted = start(seed, [seed])
    expect(await restarted.printed('ready: ')).toBe('ready: copied')
    restarted.writeLine('size large')
    await restarted.printed('size = large')
    for (const each of [restarted, first[1]]) expect(await each.stop()).toBe(0)

    const [fromDisk, newcomer] = [start(second), start(third)]
    for (const each of [fromDisk, newcomer]) await each.printed('ready: ')
    for (const line of ['color = blue', 'size = large']) await newcomer.printed(line)
    expect(await newcomer.printed('timeout = ')).toBe('timeout = 5s')
  })

  it('warns and is not ready while only the gossip port is open, and the other host has a key', async () => {
    const { hosts, start } = await deploy(readme, 2)
    for (const host of hosts) host.drop('tcp dport 8946')
    const holder = start(hosts[1], [])
    await holder.printed('ready: alone')
    holder.writeLine('color blue')
    await holder.printed('color = blue')
    const one = start(hosts[0])
    const warning = await one.printed('Keys are not replicated')
    expect(warning).toContain(`TCP port 8946 at ${hosts[1].address} cannot be reached`)
    expect(one.output).not.toContain('ready: ')
  })

  it('warns but is ready while only the gossip port is open, and no host has a key', async () => {
    const { hosts, start } = await deploy(readme, 2)
    for (const host of hosts) host.drop('tcp dport 8946')
    const [one] = hosts.map((host) => start(host))
    await one.printed('Keys are not replicated')
    expect(await one.printed('ready: ')).toBe('ready: copied')
  })

  it('refuses to start without a key', async () => {
    const { hosts, start } = await deploy(readme, 1)
    const program = start(hosts[0], hosts, {})
    expect(await program.ended).toBe(1)
    expect(program.output).toContain('has no secretKey')
  })
})

describe("the program for several hosts in the library's README", () => {
  it('finds the other host, and warns when a host uses a different gossip key', async () => {
    const { hosts, start } = await deploy('packages/memberlist/README.md', 3)
    const [one] = [start(hosts[0]), start(hosts[1])]
    await one.printed(`is at ${hosts[1].address}`)
    start(hosts[2], hosts, { CLUSTER_KEY: Buffer.alloc(32, 255).toString('base64') })
    expect(await one.printed('undecryptable: ')).toContain(hosts[2].address)
  })
})
