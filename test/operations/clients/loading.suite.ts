import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { hearsayOf, root, run, startAgent, temporaryFolder } from '../../support/index.ts'

it("the Docker image's environment variables do not make `kv get` load more modules", async () => {
  const agent = await startAgent()
  await agent.fetch('/v1/kv/a', { method: 'PUT', body: 'x' })
  const filesLoadedWith = async (variables) => {
    const folder = temporaryFolder()
    const env = { ...variables, NODE_V8_COVERAGE: folder }
    await run([...hearsayOf(), 'kv', 'get', 'a', '--http', agent.http], { env })
    const { result } = JSON.parse(readFileSync(join(folder, readdirSync(folder)[0]), 'utf8'))
    return result.map(({ url }) => url).filter((url) => url.startsWith('file:'))
  }
  const settings = readFileSync(join(root, 'Dockerfile'), 'utf8').matchAll(/(HEARSAY_\w+)=(\S+)/g)
  const image = Object.fromEntries(Array.from(settings, ([, name, value]) => [name, value]))
  expect(image).toHaveProperty('HEARSAY_DATA_DIR')
  expect(new Set(await filesLoadedWith(image))).toEqual(new Set(await filesLoadedWith({})))
})
