import { expect, it } from 'vitest'
import { openNativeStore, openStorage } from '../../src/index.ts'
import { temporaryDirectory } from '../storage/contents.ts'

it('a store ignores its saved write history if the storage reports damage, since entries may have been lost', async () => {
  const directory = temporaryDirectory()
  {
    await using store = await openNativeStore({ storage: await openStorage(directory) })
    await store.put('lost', Buffer.from('v'))
  }
  const storage = await openStorage(directory)
  const damage = { text: 'It is damaged.', movedTo: directory, kept: 0 }
  Object.assign(storage, { damage, load: () => [] })
  await using store = await openNativeStore({ storage })
  expect(store.stats()).toMatchObject({ keys: 0, origins: 0 })
})
