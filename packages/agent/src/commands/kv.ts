export { kvExport, kvImport } from './kv-backup.ts'
export { kvGet, kvList, kvWatch } from './kv-read.ts'
export { kvDel, kvPut } from './kv-write.ts'
