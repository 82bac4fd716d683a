// The public entry point: everything an application may use, and nothing else.
export { KvError, type KvErrorCode, kvErrorCodes } from './errors.ts'
export { type GoExampleStoreOptions, openGoExampleStore } from './go-example/go-example-store.ts'
export { isGoExampleMessage } from './go-example/message.ts'
export { kvLimits } from './limits.ts'
export { defaultKvSettings, type KvSettings } from './settings.ts'
export { openStorage } from './storage/open-storage.ts'
export type { Storage, StorageBatch, StorageDamage, StoredEntry } from './storage/storage.ts'
export type {
  Change,
  Entry,
  EntryHead,
  ForgetResult,
  KeyPage,
  KeyValueStore,
  KvEventMap,
  KvEventName,
  KvStats,
  KvStore,
  KvWarning,
  ListOptions,
  ReadyOptions,
  ReadyResult,
  RefusalReason,
  Spread,
  StoreLinks,
  UpdateOptions,
  UpdateResult,
  WatchOptions,
  WriteOptions,
  WriteResult,
} from './store.ts'
export { refusalReasons } from './store.ts'
export { type NativeStoreOptions, openNativeStore } from './stores/native-store.ts'
