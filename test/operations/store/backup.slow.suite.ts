// The manual's recipes for backups, and the mistakes near them, on real agents and behind nginx.
import { randomBytes } from 'node:crypto'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import {
  Agent,
  freePort,
  hearsayOf,
  installConda,
  Process,
  root,
  startAgent,
  startServer,
  temporaryFolder,
  until,
} from '../../support/index.ts'

const page = readFileSync(join(root, 'docs/operations/keys-and-values.md'), 'utf8')
const pathOf = (key) => `/v1/kv/?key=${encodeURIComponent(key)}`
const newKey = () => ({ env: { HEARSAY_KEY: randomBytes(32).toString('base64') } })

async function put(agent, key, body, acks = 0) {
  const answer = await agent.fetch(`${pathOf(key)}&acks=${acks}`, { method: 'PUT', body })
  expect(answer.status).toBe(200)
}

async function get(agent, key) {
  const answer = await agent.fetch(pathOf(key))
  return answer.ok ? answer.text() : undefined
}

async function kv({ http }, ...words) {
  const command = new Process([...hearsayOf(), 'kv', ...words, '--http', http])
  return { exitCode: await command.ended, stderr: command.stderr }
}

const statsOf = async (agent) => (await (await agent.fetch('/v1/stats')).json()).kv
const hasPeers = (agent, count) =>
  until(`${count} peers`, async () => {
    const { peers, peersAhead } = await statsOf(agent)
    return peers === count && peersAhead === 0
  })

/** Runs the commands under a heading. One that starts an agent keeps running. */
async function follow(heading, cwd, hosts = {}) {
  const [, block] = new RegExp(`### ${heading}\n[^]*?\`\`\`sh\n([^]*?)\n\`\`\``).exec(page)
  for (const line of block.split('\n')) {
    const text = line
      .replace(/^hearsay/, `exec ${hearsayOf().join(' ')}`)
      .replace(/\b[A-Z]+_AGENT\b/, (name) => hosts[name])
    const command = new Process(['sh', '-c', text], { cwd, env: { PREFIX: 'config/' } })
    if (line.startsWith('hearsay agent')) await command.event({ event: 'ready' })
    else expect(await command.ended, command.output).toBe(0)
  }
}

it('the commands in the manual can back up a store, roll it back, inspect a backup and move the keys to a new cluster', async () => {
  const [folder, key] = [temporaryFolder(), newKey()]
  const a = await startAgent(['--label', 'production', '--http', '127.0.0.1:4001'], key)
  const flags = ['--label', 'production', '--join', a.gossip, '--data-dir', join(folder, 'backup')]
  const b = await startAgent(flags, key)
  await hasPeers(a, 1)
  for (const name of ['config/a', 'user']) await put(a, name, 'old', 1)
  await follow('Back up every night', folder)
  await b.stop()

  await a.fetch(pathOf('config/a'), { method: 'DELETE' })
  await put(a, 'user', 'new')
  await follow('Look into a copy', folder)
  expect(readFileSync(join(folder, 'found.ndjson'), 'utf8')).toContain('config/a')
  expect([await get(a, 'config/a'), (await statsOf(a)).peers]).toEqual([undefined, 0])

  await put(a, 'config/added', 'new')
  await follow('Roll back', folder)
  expect(await get(a, 'config/added')).toBeUndefined()
  expect([await get(a, 'config/a'), await get(a, 'user')]).toEqual(['old', 'new'])

  const next = await startAgent(['--label', 'next'], newKey())
  await follow('Move to a new cluster', folder, { OLD_AGENT: a.http, NEW_AGENT: next.http })
  expect([await get(next, 'config/a'), await get(next, 'user')]).toEqual(['old', 'new'])
})

it('an agent on a copied data directory stays out of the cluster, also after it restarts', async () => {
  const [original, copied, key] = [temporaryFolder(), temporaryFolder(), newKey()]
  const a = await startAgent([], key)
  const startB = () => startAgent(['--name', 'b', '--data-dir', original, '--join', a.gossip], key)
  const before = await startB()
  await hasPeers(a, 1)
  await put(a, 'key', 'value', 1)
  await before.stop()
  cpSync(original, copied, { recursive: true })
  const b = await startB()
  await hasPeers(a, 1)
  await a.fetch(pathOf('key'), { method: 'DELETE' })
  const copy = new Agent(['--data-dir', copied], key)
  await copy.ready()
  await copy.event({ event: 'warning', code: 'data-copy' })
  expect((await kv(copy, 'export')).exitCode).toBe(0)
  await b.stop()
  await copy.stop()
  const again = await startAgent(['--data-dir', copied])
  await again.event({ event: 'warning', code: 'data-copy' })
  expect(await get(again, 'key')).toBe('value')
  const file = join(temporaryFolder(), 'keys')
  expect((await kv(again, 'export', file)).exitCode).toBe(0)
  expect((await kv(again, 'export', file)).exitCode).toBe(1)
  await again.stop()
  const joined = await startAgent(['--data-dir', copied, '--join', a.gossip])
  await hasPeers(joined, 1)
  // An empty export would not replace the file.
  await put(a, 'other', 'value', 1)
  expect((await kv(joined, 'export', file)).exitCode).toBe(0)
})

it('when all agents crash and only one restarts, `kv export` fails with instructions that fix the problem', async () => {
  const disk = ['--data-dir', temporaryFolder()]
  const a = await startAgent(['--name', 'a'])
  const b = await startAgent([...disk, '--join', a.gossip])
  await hasPeers(a, 1)
  await put(a, 'key', 'value', 1)
  await b.kill()
  await a.kill()
  const kept = await startAgent([...disk, '--join', a.gossip])
  const { exitCode, stderr } = await kv(kept, 'export')
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining(`reach a/${a.gossip}.`)])
  await kept.stop()
  rmSync(/delete (\S+),/.exec(stderr)[1])
  const after = await kv(await startAgent(disk), 'export')
  expect(after).toEqual({ exitCode: 0, stderr: expect.stringContaining('Exported 1 key') })
})

it('after a restart, `kv export` works on the agent that was the last to stop, but fails on an agent that stopped earlier', async () => {
  const [last, earlier] = [0, 1].map(() => ['--data-dir', temporaryFolder()])
  const a = await startAgent(last)
  const b = await startAgent([...earlier, '--join', a.gossip])
  await hasPeers(a, 1)
  await put(a, 'key', 'v'.repeat(300_000), 1)
  await b.kill()
  await hasPeers(a, 0)
  expect((await kv(a, 'export')).exitCode).toBe(0)
  await a.stop()
  expect((await kv(await startAgent(earlier), 'export')).exitCode).toBe(1)
  // Above its limit, it still has every key.
  const again = await startAgent([...last, '--kv-max-bytes', '256KiB'])
  expect((await kv(again, 'export')).exitCode).toBe(0)
  await again.event({ event: 'kv-full' })
})

async function behindNginx(agent) {
  const nginx = join(await installConda('nginx', 'nginx=1.31.1'), 'nginx')
  const [folder, port] = [temporaryFolder(), await freePort()]
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  // With the slash after the address, nginx passes on the tidied path.
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; user root; pid pid; events {}
    http {
      access_log off; ${paths.map((name) => `${name}_temp_path ${name};`).join(' ')}
      server { listen 127.0.0.1:${port}; location / { proxy_pass ${agent.url}/; } }
    }`,
  )
  await startServer([nginx, '-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], port)
  return { http: `127.0.0.1:${port}` }
}

it('export and import move every key through nginx with default settings, and name the keys that nginx refuses', async () => {
  const [from, to] = await Promise.all([startAgent(), startAgent()])
  const [source, target] = [await behindNginx(from), await behindNginx(to)]
  const file = join(temporaryFolder(), 'keys')
  const odd = ['a//b', 'a/b', 'a/../b', 'a/./b', 'a/', 'a%2Fb', 'a\0\n', 'a\\b', 'a ?#+;&键']
  // The first two lines are each just under half a MiB.
  const values = [
    ...['0', '1'].map((key) => [key, 'v'.repeat(393_183)]),
    ...odd.map((key) => [key, key.padEnd(900_000)]),
  ]
  for (const [key, value] of values) await put(from, key, value)
  expect(await kv(source, 'export', file)).toMatchObject({ exitCode: 0 })
  expect(await kv(target, 'import', file)).toMatchObject({ exitCode: 0 })
  for (const [key, value] of values) expect((await get(to, key)) === value, key).toBe(true)

  await put(from, '0', 'v'.repeat(8_000_000))
  await kv(source, 'export', file)
  expect((await kv(target, 'import', file)).stderr).toMatch(/413.*client_max_body_size/s)
  await from.kill()
  expect((await kv(source, 'export', file)).stderr).toContain('502 Bad Gateway')
})
