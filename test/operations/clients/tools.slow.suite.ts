// Widely used HTTP tools, with their plainest settings, against an agent without a token.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import {
  freePort,
  installDebian,
  run,
  startAgent,
  startServer,
  temporaryFolder,
} from '../../support/index.ts'

it("HAProxy's health check, which sends no Host header, distinguishes a ready agent from one that is not ready", async () => {
  const haproxy = await installDebian('haproxy')
  const agent = await startAgent(['--shutdown-delay', '60s'])
  // A new agent first looks for its cluster, and is not ready until then.
  await expect.poll(async () => (await agent.fetch('/readyz')).status).toBe(200)
  const port = await freePort()
  const file = join(temporaryFolder(), 'haproxy.cfg')
  writeFileSync(
    file,
    `global
  log stdout format raw local0
listen agents
  mode http
  log global
  bind 127.0.0.1:${port}
  option httpchk GET /readyz
  option log-health-checks
  server agent ${agent.http} check inter 200ms fall 1
  timeout check 30s
`,
  )
  const balancer = await startServer([haproxy, '-db', '-f', file], port)
  await expect.poll(() => balancer.output).toMatch(/code: \d+/)
  expect(balancer.output).toMatch(/succeeded.* code: 200/)
  expect((await fetch(`http://127.0.0.1:${port}/v1/self`)).status).toBe(200)

  agent.signal('SIGTERM')
  await balancer.printed(/failed.* code: 503/)
})

it('curl can store and read non-ASCII text over one connection without percent-encoding it', async () => {
  const curl = await installDebian('curl')
  const { url } = await startAgent()
  const urls = [`${url}/add?key=问候&val=你好`, `${url}/get?key=问候`, `${url}/v1/kv/问候`]
  expect(await run([curl, '--silent', '--show-error', '--fail', ...urls])).toBe('你好你好')
})
