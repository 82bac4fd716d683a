import { expect, test } from 'vitest'
import { agentConfiguration } from '../../src/configuration/agent-configuration.ts'
import { agentFlags } from '../../src/configuration/agent-flags.ts'
import { resolveFlags } from '../../src/configuration/resolve.ts'
import { tagsFromMetadata } from '../../src/configuration/tags.ts'

const configure = (commandLine) =>
  agentConfiguration(resolveFlags(agentFlags, { commandLine, environment: {} }))
const on = ['true']
const set = ['delegateProtocolMin=2', 'delegateProtocolMax=5', 'delegateProtocolVersion=5']
const tls = { transport: ['tls'], tlsCert: ['c'], tlsKey: ['k'], tlsCa: ['a'], bind: ['0.0.0.0'] }

test.each([
  ['', {}],
  ['{"dc":"a"}', { dc: 'a' }],
  ['db', { role: 'db' }],
])('the metadata %j is converted to the Serf tags %j', (meta, tags) => {
  expect(tagsFromMetadata(Buffer.from(meta))).toEqual(tags)
})

test.each([
  [{ serf: on }, { speaksSerf: true, settings: { delegateProtocolVersion: 5 } }],
  [{ set }, { speaksSerf: true }],
  [{ set, serf: ['false'] }, { speaksSerf: false }],
  [
    { ...tls, noLinks: on },
    { kv: 'none', tls: { caFile: 'a' } },
  ],
  [{ noLinks: on, kv: ['go-example'] }, { kv: 'go-example' }],
  [
    { transport: ['tcp'], set: ['probeIntervalMs=3000'] },
    { settings: { probeIntervalMs: 3_000, probeTimeoutMs: 2_000 } },
  ],
])('the agent flags %j produce the configuration %j', async (flags, expected) => {
  expect(await configure(flags)).toMatchObject(expected)
})

test.each([
  [tls, /could use the links/],
  [{ ...tls, noLinks: on, transport: ['udp'] }, /need --transport/],
  [{ transport: ['tls'] }, /needs all of/],
  [{ noLinks: on, kv: ['native'] }, /replicates over links/],
  [{ serf: on, kv: ['go-example'] }, /use one of them/],
])('the agent flags %j are rejected', async (flags, reason) => {
  await expect(configure(flags)).rejects.toThrow(reason)
})
