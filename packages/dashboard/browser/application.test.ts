import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest'
import { Process } from '../../../test/support/process.ts'
import { Agent } from './agent.ts'
import { Pages, row, visit } from './pages.ts'

const pages = new Pages()
/** An address that never answers, so that no process can tell whether it is the first. */
const silent = createServer((socket) => socket.on('error', () => undefined)).unref()
let agent: Agent

beforeAll(async () => {
  await once(silent.listen(0, '127.0.0.1'), 'listening')
  agent = await Agent.start('agent', '--label', 'shop')
})
afterEach(() => pages.closeAll())
afterAll(async () => {
  silent.close()
  await Promise.all([pages.stop(), agent.kill()])
})

/** A process of an application with a singleton. */
function startApplication(name: string, more: object = {}): void {
  const join = [agent.gossip, `127.0.0.1:${(silent.address() as AddressInfo).port}`]
  const place = { bind: { host: '127.0.0.1', port: 0 }, join }
  const options = { app: 'shop', name, thread: false, logger: false, ...place, ...more }
  const program = `import('hearsay')
    .then(({ joinCluster }) => joinCluster(${JSON.stringify(options)}))
    .then((cluster) => cluster.singleton('outbox', () => new Promise(() => {})))`
  const application = new Process([process.execPath, '--eval', program])
  onTestFinished(() => application.kill())
}

it('the dashboard shows which application processes are joining or degraded, and which process runs a singleton', async () => {
  const page = await pages.open(`${agent.url}/#/now`)
  const text = () => page.locator('main').textContent()
  startApplication('web-1', { bootstrapTimeoutMs: 600_000 })
  await expect.poll(text).toContain('web-1 is joining.')
  // It goes on without evidence, which lets the first one join too. It never reaches its minimum.
  startApplication('web-2', { bootstrapTimeoutMs: 1_000, minimum: 3 })
  await expect.poll(text).toContain('web-2 is degraded.')
  await visit(page, 'topics')
  await expect.poll(() => row(page, 'outbox').textContent()).toContain('web-1 (standby: web-2)')
})
