// Generated from the public types by `npm run surface -- --write`.
import { Calls } from '@hearsay/memberlist'
export const calls = /* @__PURE__ */ new Calls({
  'KeyValueStore.attach': { list: 'instance', links: 'instance|undefined' },
  'KeyValueStore.delete': { key: 'string', options: { is: 'object|undefined', fields: { ttlMs: 'number', expiresAt: 'number', ifVersion: 'string', ifAbsent: 'boolean', acks: 'number', timeoutMs: 'number', trace: 'boolean', signal: 'AbortSignal' } } },
  'KeyValueStore.get': { key: 'string' },
  'KeyValueStore.list': { options: { is: 'object|undefined', fields: { prefix: 'string', limit: 'number', after: 'string' } } },
  'KeyValueStore.off': { name: '"change"|"dropped"|"full"|"spread"|"warning"|"writable"', listener: 'function' },
  'KeyValueStore.on': { name: '"change"|"dropped"|"full"|"spread"|"warning"|"writable"', listener: 'function' },
  'KeyValueStore.put': { key: 'string', value: 'Uint8Array', options: { is: 'object|undefined', fields: { ttlMs: 'number', expiresAt: 'number', ifVersion: 'string', ifAbsent: 'boolean', acks: 'number', timeoutMs: 'number', trace: 'boolean', signal: 'AbortSignal' } } },
  'KeyValueStore.spread': { version: 'string' },
  'KeyValueStore.stats': {},
  'KeyValueStore.watch': { options: { is: 'object|undefined', fields: { key: 'string', prefix: 'string', since: 'string', signal: 'AbortSignal' } } },
  'openGoExampleStore': { options: { is: 'object|undefined', fields: { storage: 'instance', maxBytes: 'number' } } },
  'openNativeStore': { options: { is: 'object|undefined', fields: { storage: 'instance', maxBytes: 'number', tombstoneLifeMs: 'number', maxSkewMs: 'number', answerMs: 'number', compareMs: 'number', pullMs: 'number', roundMs: 'number', announceMs: 'number', pushMs: 'number' } } },
  'openStorage': { directory: 'string' },
})
