import type * as Zlib from 'node:zlib'

// Node's modules that take milliseconds to load, and that many members never need. Each is loaded at
// its first use.

/** Loading this module also starts a thread that parses all root certificates. */
export const nodeTls = () => process.getBuiltinModule('node:tls')

export const nodeDns = () => process.getBuiltinModule('node:dns/promises')

export const nodeFiles = () => process.getBuiltinModule('node:fs/promises')

export const nodeThreads = () => process.getBuiltinModule('node:worker_threads')

let zlib: typeof Zlib | undefined

/** The module is remembered, because every long packet's checksum needs it. */
export const nodeZlib = () => (zlib ??= process.getBuiltinModule('node:zlib'))
