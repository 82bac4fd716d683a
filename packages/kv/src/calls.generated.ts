// Generated from the public types by `npm run surface -- --write`.
import { Calls } from '@hearsay/memberlist/internal'
import { KvError } from './errors.ts'
export const calls = /* @__PURE__ */ new Calls((text, name) => new KvError(name === 'key' ? 'ERR_KV_KEY' : 'ERR_KV_OPTION', text, { name }), {
  'KvStore.attach': { list: 'instance', links: 'StoreLinks.answer|undefined' },
  'KvStore.close': {},
  'KvStore.delete': { key: 'string', options: { is: 'object|undefined', fields: { ttlMs: 'number', expiresAt: 'number', ifVersion: 'string', ifAbsent: 'boolean', acks: 'number', timeoutMs: 'number', trace: 'boolean', signal: 'AbortSignal' } } },
  'KvStore.forget': { name: 'string' },
  'KvStore.get': { key: 'string' },
  'KvStore.list': { options: { is: 'object|undefined', fields: { prefix: 'string', limit: 'number', after: 'string' } } },
  'KvStore.off': { name: '"change"|"dropped"|"full"|"spread"|"warning"|"writable"', listener: 'function' },
  'KvStore.on': { name: '"change"|"dropped"|"full"|"spread"|"warning"|"writable"', listener: 'function' },
  'KvStore.put': { key: 'string', value: 'Uint8Array|string', options: { is: 'object|undefined', fields: { ttlMs: 'number', expiresAt: 'number', ifVersion: 'string', ifAbsent: 'boolean', acks: 'number', timeoutMs: 'number', trace: 'boolean', signal: 'AbortSignal' } } },
  'KvStore.ready': { options: { is: 'object|undefined', fields: { searchMs: 'number', timeoutMs: 'number', signal: 'AbortSignal' } } },
  'KvStore.spread': { version: 'string' },
  'KvStore.stats': {},
  'KvStore.update': { key: 'string', change: 'function', options: { is: 'object|undefined', fields: { ttlMs: 'number', expiresAt: 'number', timeoutMs: 'number', signal: 'AbortSignal', acks: 'number', trace: 'boolean' } } },
  'KvStore.watch': { options: { is: 'object|undefined', fields: { key: 'string', prefix: 'string', since: 'string', signal: 'AbortSignal' } } },
  'openGoExampleStore': { options: { is: 'object|undefined', fields: { storage: 'Storage.load', maxBytes: 'number' } } },
  'openNativeStore': { options: { is: 'object|undefined', fields: { storage: 'Storage.load', maxBytes: 'number', tombstoneLifeMs: 'number', maxSkewMs: 'number', answerMs: 'number', compareMs: 'number' } } },
  'openStorage': { directory: 'string' },
}, ['KvStore.attach', 'KvStore.close', 'KvStore.delete', 'KvStore.forget', 'KvStore.put', 'KvStore.ready', 'KvStore.update'])
