import { readlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { withCleanup } from './cleanup.ts'
import {
  createNetwork,
  Process,
  run,
  runOutside,
  startAgent,
  startMember,
  startPostgres,
  startProgram,
  temporaryFolder,
} from './index.ts'

it.concurrent('the test helpers start members on three hosts, and one of the members wins a claim', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(3))
  const members = await Promise.all(
    hosts.map((host) => startMember({ host, env: network.sharedFile })),
  )
  const claims = members.map((each) => each.run((cluster) => cluster.claim('a', { ttlMs: 60_000 })))
  expect((await Promise.all(claims)).sort()).toEqual([false, false, true])
})

it.concurrent('the test helpers cut and heal the network between hosts', async ({ expect }) => {
  const network = await createNetwork()
  const [one, two] = network.publish(network.hosts(2))
  const member = await startMember({ host: one })
  const agent = await startAgent(['--name', 'agent', '--token', 'a'.repeat(32)], { host: two })
  expect((await agent.fetch('/healthz')).ok).toBe(true)
  const names = () => member.run((cluster) => cluster.members.map(({ name }) => name))
  await expect.poll(names).toContain('agent')
  const heal = network.cut([one], [two])
  await member.event({ type: 'fail', name: 'agent' })
  heal()
  await expect.poll(names).toContain('agent')
})

it.concurrent('the test helpers let a host reach PostgreSQL', async () => {
  const [network, server] = await Promise.all([createNetwork(), startPostgres()])
  const [host] = network.hosts(1)
  const member = await startMember({ host, env: { HEARSAY_JOIN: undefined } })
  const query = async (_, url) => {
    const client = new (await import('pg')).default.Client(url)
    await client.connect()
    return (await client.query('SELECT 1 AS one').finally(() => client.end())).rows
  }
  const url = server.url.replace('127.0.0.1', network.gateway)
  expect(await member.run(query, url)).toEqual([{ one: 1 }])
})

it.concurrent('startProgram passes on results, errors and events, and rejects calls when the program ends', async () => {
  const file = join(temporaryFolder(), 'program.ts')
  const source = `
    console.log('{"type":"printed"}')
    export const double = (n: bigint) => 2n * n
    export const fail = () => Promise.reject(Object.assign(new Error('no'), { code: 'ERR_NO' }))
    export const crash = () => process.send({ type: 'sent' }, () => process.exit(3)) && new Promise(() => {})`
  writeFileSync(file, source)
  const program = await startProgram(file)
  expect(await program.call('double', 2n)).toBe(4n)
  await expect(program.call('fail')).rejects.toMatchObject({ message: 'no', code: 'ERR_NO' })
  await expect(program.call('crash')).rejects.toThrow('program.ts ended (3)')
  expect(program.events).toEqual([{ type: 'printed' }, { type: 'sent' }])
  await expect(program.call('double', 1n)).rejects.toThrow('ended')
  await expect(run(['no-such-program'])).rejects.toThrow('ENOENT')
})

it.concurrent('withCleanup kills the processes that a test has started', async () => {
  const sleeper = await withCleanup(async () => new Process(['sleep', '600']))
  expect(await sleeper.ended).toBe('SIGKILL')
})

it.concurrent('runOutside runs a command outside the network namespace of the suite', async () => {
  const outside = await runOutside(['readlink', '/proc/self/ns/net'])
  expect(outside).toMatch(/^net:/)
  expect(outside).not.toBe(readlinkSync('/proc/self/ns/net'))
})
