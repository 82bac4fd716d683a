import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { defer, Process, root } from '../support/index.ts'

it.each([
  ['Dockerfile', 4001, '/healthz'],
  ['examples/production/compose.yaml', 3000, '/ready'],
])('the health check in %s passes only with the status 200', async (file, port, path) => {
  const [quoted] = /"exec 3<>.*"/.exec(readFileSync(join(root, file), 'utf8'))
  const check = () => new Process(['bash', '-c', JSON.parse(quoted).replaceAll('$$', '$')]).ended
  expect(await check()).toBe(1)

  const answers = [
    (response) => response.end(),
    (response) => response.writeHead(503).end('waits for 200 keys'),
    (response) => response.destroy(),
  ]
  const server = createServer(({ url }, response) =>
    url === path ? answers.shift()(response) : response.writeHead(404).end(),
  )
  defer(() => server.close())
  await once(server.listen(port, '127.0.0.1'), 'listening')
  expect([await check(), await check(), await check()]).toEqual([0, 1, 1])
})
