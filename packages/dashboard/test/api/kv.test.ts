import { expect, it } from 'vitest'
import { Client } from '../../src/api/client.ts'
import { KeyApi } from '../../src/api/kv.ts'

it.each([
  [undefined, null],
  [0, '0'],
  [2, '2'],
])('KeyApi.write with acks of %s sends %s', async (acks, sent) => {
  const urls: URL[] = []
  const fetch = async (url: URL) => {
    urls.push(url)
    return Response.json({ version: 'v1' })
  }
  const options = { base: 'http://agent/', fetch, token: () => undefined, onAccess: () => {} }
  await new KeyApi(new Client(options)).write('k', new Uint8Array(), null, { acks })
  expect(urls.map(({ searchParams }) => searchParams.get('acks'))).toEqual([sent])
})
