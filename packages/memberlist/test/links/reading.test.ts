import { Buffer } from 'node:buffer'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import fc from 'fast-check'
import { describe, expect, it, onTestFinished } from 'vitest'
import { FrameSplitter } from '../../src/links/sockets/frame-splitter.ts'
import { startReading } from '../../src/links/sockets/reading.ts'
import { ByteWriter } from '../../src/wire/bytes.ts'

async function pair(): Promise<{ client: Socket; accepted: Socket }> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1').resume()
  const [accepted] = (await once(server, 'connection')) as [Socket]
  onTestFinished(async () => {
    client.destroy()
    await once(server.close(), 'close')
  })
  return { client, accepted }
}

describe.runIf(process.platform === 'linux')('a socket that reads into the shared buffer', () => {
  it('gives what had come before, then the rest, and closes the one that it replaced', async () => {
    const { client, accepted } = await pair()
    client.write('before, ')
    await once(accepted, 'readable')
    let text = ''
    const socket = startReading(accepted, (bytes, length) => {
      text += bytes.toString('utf8', 0, length)
    })
    expect(socket).not.toBe(accepted)
    client.end('after'.repeat(50_000))
    await once(accepted, 'close')
    expect(text).toBe(`before, ${'after'.repeat(50_000)}`)
  })

  it('closes with the one that it replaced', async () => {
    const { client, accepted } = await pair()
    const socket = startReading(accepted, () => undefined)
    accepted.destroy()
    await once(client, 'close')
    expect(socket.destroyed).toBe(true)
  })
})

it('frames stay whole however they are cut, though each read overwrites the one before', () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 64 }), { minLength: 1 })
  fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 100 })), sizes, (frames, reads) => {
      const wire = Buffer.concat(
        frames.map((frame) => new ByteWriter().beginFrame().raw(frame).takeFrame()),
      )
      const splitter = new FrameSplitter(100)
      const shared = Buffer.alloc(64)
      const taken: Uint8Array[] = []
      for (let at = 0, read = 0; at < wire.length; read++) {
        const size = wire.copy(shared.fill(0xff), 0, at, at + reads[read % reads.length])
        expect(splitter.push(shared, size, (frame) => taken.push(Uint8Array.from(frame)))).toBe(
          true,
        )
        at += size
      }
      expect(taken).toEqual(frames)
    }),
  )
})
