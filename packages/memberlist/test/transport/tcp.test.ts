import { describe, it } from 'vitest'
import { openTcpTransport, transportChecks } from '../../src/transport.ts'

// The same checks run with TLS in interop/suite/tls.test.mjs, which can issue certificates.
describe('the transport over TCP alone', () => {
  const checks = transportChecks({
    open: (options) => openTcpTransport({ host: '127.0.0.1', port: 0, ...options }),
  })
  for (const { name, run } of checks) it(name, run)
})
