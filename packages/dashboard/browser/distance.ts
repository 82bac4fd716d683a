import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

/** A proxy on loopback that delays all bytes, as a VPN or a forwarded port does. */
export async function atDistance(
  url: string,
  roundTripMs: number,
): Promise<{ readonly url: string; close(): void }> {
  const { hostname: host, port } = new URL(url)
  const forward = (from: Socket, to: Socket): void => {
    from.on('data', (data) => setTimeout(() => to.write(data), roundTripMs / 2))
    from.on('close', () => setTimeout(() => to.end(), roundTripMs / 2))
    from.on('error', () => to.destroy())
  }
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host, port: Number(port), noDelay: true })
    forward(near, far)
    forward(far, near)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () => void server.close(),
  }
}
