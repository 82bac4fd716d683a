import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { Process } from '../../support/process.ts'
import { untilNone } from '../../support/until.ts'

/** Starts a process that ends with the test. It writes to a file, since pipes fail under Wine. */
export function start(test: TestContext, folder: string, command: string[], variables = {}) {
  const log = join(folder, `${randomUUID()}.log`)
  writeFileSync(log, '')
  const toFile = ['sh', '-c', 'exec "$@" <"$0" >>"$0" 2>&1', log]
  const started = new Process([...toFile, ...command], {
    cwd: folder,
    env: { ...process.env, ...variables },
  })
  const output = () => readFileSync(log, 'utf8')
  const kill = () => started.kill()
  test.after(kill)
  const until = (isDone: (text: string) => boolean) =>
    untilNone(() => {
      assert.ok(started.isRunning, output())
      return isDone(output()) ? [] : [`${command.join(' ')} printed only:\n${output()}`]
    })
  return { output, kill, until, ended: started.ended }
}

/** Runs the README's toolkit program three times: each hears all, and one sends the report. */
export async function readmeProgramWorks(test: TestContext, folder: string, node: string[]) {
  const readme = readFileSync(new URL('../../../README.md', import.meta.url), 'utf8')
  writeFileSync(
    join(folder, 'hello.mjs'),
    /^```js\n(import \{ joinCluster .*?)^```/ms.exec(readme)[1],
  )
  const minute = () => Math.floor(Date.now() / 60_000)
  const firstMinute = minute()
  // An earlier run may have claimed this minute's report.
  const env = { HEARSAY_LABEL: randomUUID() }
  const runs = [1, 2, 3].map(() => start(test, folder, [...node, 'hello.mjs'], env))
  for (const { until } of runs) {
    await until((text) => new Set(text.match(/\S+ says hello/g)).size === 3)
  }
  const reports = () => runs.filter(({ output }) => output().includes('sends the report')).length
  await runs[0].until(() => reports() > 0)
  assert.ok(reports() <= 1 + minute() - firstMinute, 'a report was sent twice')
}

/** Kills an agent after a write, and reads the key from the next one on its data directory. */
export async function agentKeepsKeys(
  test: TestContext,
  folder: string,
  hearsay: string[],
  restarts = 1,
) {
  const startAgent = async () => {
    const { until, output, kill } = start(test, folder, [
      ...[...hearsay, 'agent', '--name', 'one', '--data-dir', 'my data', '--output', 'json'],
      ...['--bind', '127.0.0.1:0', '--http', '127.0.0.1:0'],
    ])
    const ready = /"http":"(.+?)"/
    await until((text) => ready.test(text))
    return { url: `http://${ready.exec(output())[1]}`, kill }
  }
  let agent = await startAgent()
  const read = async (path: string) => (await fetch(agent.url + path)).text()
  assert.match(await read('/'), /<script type="module"/)
  const notices = await read('/licenses.txt')
  for (const name of ['preact', '@preact/signals', '@preact/signals-core', 'eventsource-parser']) {
    assert.match(notices, new RegExp(`## ${name} [^#]+Copyright`))
  }
  for (let round = 1; round <= restarts; round++) {
    const written = await fetch(`${agent.url}/v1/kv/${round}`, { method: 'PUT', body: 'blue' })
    assert.ok(written.ok, await written.text())
    await agent.kill()
    agent = await startAgent()
    for (let key = 1; key <= round; key++) assert.equal(await read(`/v1/kv/${key}`), 'blue')
  }
}
