// An `import` of node:http reads all its exports. From Node 22 on, those include `WebSocket`, whose
// getter loads undici. That would be a quarter of the CPU time of a short command.
export const { createServer, request, STATUS_CODES } = process.getBuiltinModule('node:http')
