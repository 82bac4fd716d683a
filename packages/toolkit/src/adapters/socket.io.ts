export { createAdapter } from './socket.io/adapter.ts'
