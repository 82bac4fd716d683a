// One instance of a web service. It announces its address to the cluster, so gateways can find it.
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { joinCluster } from 'hearsay'

const server = createServer(async (_request, response) => {
  await pause(5)
  response.end(process.env['HEARSAY_NAME'])
})
server.listen(0, '127.0.0.1', async () => {
  const { port } = server.address() as AddressInfo
  const cluster = await joinCluster({
    meta: { service: 'images', url: `http://127.0.0.1:${port}` },
  })

  // Leave before closing the server, so that the gateways have stopped sending requests.
  process.once('SIGTERM', async () => {
    await cluster.leave()
    server.close()
    server.closeIdleConnections()
  })
})
