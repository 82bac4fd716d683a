// Tests the shutdown together with real libraries, tools and runtimes, which have to be installed
// first.
import { once } from 'node:events'
import { createServer, get } from 'node:http'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { beforeAll, expect, it } from 'vitest'
import { commandOf, QUIET } from '../../compatibility/runtimes/runtimes.ts'
import { defer, installNpm, Process, startPostgres } from '../../support/index.ts'
import { start } from './neighbours.ts'
import { blockOf, projectOf } from './pages.ts'

let installed: string
beforeAll(async () => {
  const packages = [
    '@opentelemetry/sdk-node',
    '@opentelemetry/api@1',
    'graphile-worker@0.18',
    'tsx@4',
  ]
  installed = await installNpm('shutdown-libraries', ...packages)
})

/** A job that runs for longer than the time in which a second signal counts as a duplicate. */
const task = `
import { setTimeout as sleep } from 'node:timers/promises'
import { trace } from '@opentelemetry/api'
export default async function () {
  const span = trace.getTracer('test').startSpan('the-last-span')
  await new Promise((resolve) => {
    process.once('SIGWINCH', resolve)
    console.log('job began')
  })
  await sleep(1_000)
  span.end()
  console.log('job finished')
}`

/** Runs the guide's program with one job, and stops it in the middle of that job. */
async function stopDuringJob(change: (program: string) => string, jobEnds = true) {
  const bodies: string[] = []
  const collector = createServer((request, response) => {
    void text(request).then((body) => {
      bodies.push(body)
      response.end()
    })
  })
  await once(collector.listen(0, '127.0.0.1'), 'listening')
  defer(() => collector.close())
  const env = {
    DATABASE_URL: (await startPostgres()).url,
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${collector.address().port}`,
    OTEL_BSP_SCHEDULE_DELAY: '600000',
  }
  const main = `${change(blockOf('guides/shutdown.md', 'NodeSDK'))}\nawait worker.addJob('slow')`
  const cwd = projectOf({ 'main.mjs': main, 'tasks/slow.mjs': task }, installed)
  const child = new Process([process.execPath, 'main.mjs'], { cwd, env })
  await child.printed('job began')
  child.signal('SIGTERM')
  if (jobEnds) child.signal('SIGWINCH')
  return { code: await child.ended, output: child.output, exported: bodies.join() }
}

it('when it is stopped, the program in the shutdown guide finishes its graphile-worker job and exports the last span', async () => {
  const { code, output, exported } = await stopDuringJob((program) => program)
  expect(code).toBe(0)
  expect(output).toMatch(/job finished.*Completed task/s)
  expect(output).not.toContain('listener')
  expect(exported).toContain('the-last-span')
})

it('the shutdown lets graphile-worker finish its job when graphile-worker handles signals itself', async () => {
  const { code, output } = await stopDuringJob((program) =>
    program.replace(', noHandleSignals: true', '').replace(/^ {2}beforeLeave.*$/m, ''),
  )
  expect(code).toBe(0)
  expect(output).toMatch(/job finished.*killing self via SIGTERM/s)
})

it("the shutdown warns when OpenTelemetry's usual SIGTERM listener calls process.exit() while a job is running", async () => {
  const usual = "process.on('SIGTERM', () => sdk.shutdown().finally(() => process.exit(0)))"
  const { output } = await stopDuringJob((program) => `${program}\n${usual}`, false)
  expect(output).not.toContain('job finished')
  expect(output).toContain('If another listener for SIGTERM called process.exit()')
})

it('the shutdown skips delayMs under tsx watch, but not under tsx', async () => {
  const tsx = [process.execPath, join(installed, 'node_modules/.bin/tsx')]
  const watched = await start({ delayMs: 600_000 }, [...tsx, 'watch', '--clear-screen=false'])
  watched.child.signal('SIGTERM')
  await watched.child.event({ step: 'afterLeave' })

  const { child, url, pid } = await start({ delayMs: 600_000 }, tsx)
  // tsx kills a program that does not confirm its signal within milliseconds.
  process.kill(pid, 'SIGTERM')
  await child.event({ step: 'unready' })
  expect((await fetch(`${url}/produce`)).status).toBe(200)
  process.kill(pid, 'SIGKILL')
  await child.ended
})

it.each(['Bun', 'Deno'] as const)(
  'on %s, the shutdown finishes sending a large response to a slow client',
  async (name) => {
    const { child, url } = await start({}, await commandOf(name), QUIET)
    const [response] = await once(get(`${url}/large`), 'response')
    child.signal('SIGTERM')
    await child.printed('waits for running requests: "GET /large"')
    // New downloads are refused, since overlapping downloads could keep the process running
    // indefinitely.
    const further = once(get(`${url}/large`, { agent: false }), 'response')
    await expect(further).rejects.toMatchObject({ code: expect.stringMatching(/^ECONN|^EPIPE/) })
    expect([(await buffer(response)).length, await child.ended]).toEqual([32 << 20, 0])
  },
)
