import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { joinCluster } from 'hearsay'
import { expect, it } from 'vitest'
import { Objects } from '../../../examples/object-index/objects.ts'
import { defer, root, run, startProgram, temporaryFolder, until } from '../../support/index.ts'

it('the object index example repairs a copy that was damaged while its node was down, and needs three nodes for a put', async () => {
  const folder = temporaryFolder()
  const start = (name) =>
    startProgram(join(root, 'examples/object-index/node.ts'), {
      args: [join(folder, name)],
      env: { HEARSAY_NAME: name, HEARSAY_LABEL: 'objects', HEARSAY_JOIN: '127.0.0.1:7946' },
    })
  const cluster = await joinCluster({ app: 'objects', join: [], logger: false, thread: false })
  defer(() => cluster.leave())
  const objects = new Objects(cluster)
  const good = Buffer.from('good')
  await expect(objects.put('early', good)).rejects.toThrow('found 0')

  const nodes = await Promise.all(['a', 'b', 'c'].map(start))
  await until('three nodes', () => objects.nodes('photo').length === 3)
  const intact = ['..', 'a#b/照片', 'video.part']
  for (const id of ['photo', ...intact]) {
    await objects.put(id, good)
    expect(Buffer.from(await objects.get(id))).toEqual(good)
  }
  await Promise.all(nodes.map((node) => node.kill()))
  await until('an empty index', () => objects.copies().size === 0)

  writeFileSync(join(folder, 'a/photo'), 'damaged')
  await start('a')
  await until('the intact copies', () => intact.every((id) => objects.copies().has(id)))
  await expect(objects.get('photo')).rejects.toThrow('No node has a good copy')
  await expect(objects.put('late', good)).rejects.toThrow('was not stored')

  await start('b')
  await until('the repair', () => objects.copies().get('photo')?.length === 2)
  expect(readFileSync(join(folder, 'a/photo'))).toEqual(good)
  const [sha256] = (await run(['sha256sum', join(folder, 'a/photo')])).split(' ')
  expect(objects.copies().get('photo')).toMatchObject([{ sha256 }, { sha256 }])
})
