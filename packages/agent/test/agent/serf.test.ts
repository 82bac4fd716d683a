import { encodeTags } from '@hearsay/serf'
import { expect, test } from 'vitest'
import { agentConfiguration } from '../../src/configuration/agent-configuration.ts'
import { agentFlags, readMetadata } from '../../src/configuration/agent-flags.ts'
import { resolveFlags } from '../../src/configuration/resolve.ts'
import { configuredTags, readTags } from '../../src/configuration/tags.ts'

const configure = (commandLine) =>
  agentConfiguration(resolveFlags(agentFlags, { commandLine, environment: {} }))
const on = ['true']
const set = ['delegateProtocolMin=2', 'delegateProtocolMax=5', 'delegateProtocolVersion=5']
const tls = { transport: ['tls'], tlsCert: ['c'], tlsKey: ['k'], tlsCa: ['a'], bind: ['0.0.0.0'] }

test.each([
  ['', {}],
  ['{"dc":"a"}', { dc: 'a' }],
  ['db', { role: 'db' }],
  ['1.0', { role: '1.0' }],
  [' ', { role: ' ' }],
  ['[eu] web', { role: '[eu] web' }],
  ['"a" or "b"', { role: '"a" or "b"' }],
  ['role=web', { role: 'web' }],
  ['role=web,weight=5\n', { role: 'web', weight: '5' }],
  ['role=web zone=a', { role: 'web', zone: 'a' }],
  ['url=/?a=1', { url: '/?a=1' }],
  ['{"weight":5,"on":true,"zones":["a","b"]}', { weight: '5', on: 'true', zones: 'a,b' }],
  ['{"a/b=":"c=d"}', { 'a/b=': 'c=d' }],
  ['["role=web","zones=a,b=c"]', { role: 'web', zones: 'a,b=c' }],
  ['"role=web"', { role: 'web' }],
  ['[]', {}],
  [encodeTags({ dc: 'a' }), { dc: 'a' }],
])('the metadata %j is converted to the Serf tags %j', (meta, tags) => {
  expect(readTags(Buffer.from(meta))).toEqual(tags)
})

test.each([
  ['{"role":"web",}', /is not JSON/],
  ['{"role":null}', /"role" is null/],
  ['["web","dc=a"]', /a plain value combined/],
  [[0xff, 0x81], /Serf's encoding/],
])('the metadata %j is refused as tags', (meta, reason) => {
  expect(() => readTags(Buffer.from(meta))).toThrow(reason)
})

test.each([
  [{ serf: on }, { serf: true, settings: { delegateProtocolVersion: 5 } }],
  [{ set, serf: ['false'] }, { serf: false }],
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
  [{ set }, /give --serf/],
  [{ serf: on, meta: ['{web'] }, /is not JSON/],
  [tls, /could use the links/],
  [{ ...tls, noLinks: on, transport: ['udp'] }, /need --transport/],
  [{ transport: ['tls'] }, /needs all of/],
  [{ noLinks: on, kv: ['native'] }, /replicates over links/],
  [{ serf: on, kv: ['go-example'] }, /use one of them/],
])('the agent flags %j are rejected', async (flags, reason) => {
  await expect(configure(flags)).rejects.toThrow(reason)
})

test.each([
  [['topology.kubernetes.io/zone=a'], { 'topology.kubernetes.io/zone': 'a' }],
  [['role=web', 'my 机房?=a'], { role: 'web', 'my 机房?': 'a' }],
  [['ldap/dn=cn=a,dc=b'], { 'ldap/dn': 'cn=a,dc=b' }],
])('the values %j of --meta become tags, as with the flag -tag of Serf', (texts, tags) => {
  expect(configuredTags(readMetadata(texts))).toEqual(tags)
})

test('a list of tags may have a name with a slash', () => {
  expect(readTags(Buffer.from('role=web,a.io/zone=a'))).toEqual({ role: 'web', 'a.io/zone': 'a' })
})

test('without Serf, a single URL stays plain metadata', () => {
  expect(Buffer.from(readMetadata(['http://a/?b=c'])).toString()).toBe('http://a/?b=c')
})
