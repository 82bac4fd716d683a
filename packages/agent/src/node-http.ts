import type * as Http from 'node:http'
import { createRequire } from 'node:module'

// An `import` of node:http reads all its exports. From Node 22 on, those include `WebSocket`, whose
// getter loads undici. That would be a quarter of the CPU time of a short command.
// `process.getBuiltinModule` would avoid it too, but Node 21 and 22.0 to 22.2 lack that function.
const http = createRequire(import.meta.url)('node:http') as typeof Http

export const { Agent, createServer, request, STATUS_CODES } = http
