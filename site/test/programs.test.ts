import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { Machine, MEMBER, type Program } from '../../packages/toolkit/test/support/processes.ts'
import { freePort } from '../../scripts/testing/free-port.mjs'

const path = (name: string): string => join(import.meta.dirname, '../..', name)

/** The programs on a page. */
function programsOf(page: string): string[] {
  const text = readFileSync(path(`docs/${page}`), 'utf8')
  return Array.from(text.matchAll(/^```js\n(.*?)^```/gms), ([, code]) => code)
}

let machine = new Machine()
afterEach(async () => {
  await machine.close()
  machine = new Machine()
})

/** Starts a program of a page in two terminals, the second one when the first is there. */
async function twice(page: string, index = 0, ports: number[] = []): Promise<[Program, Program]> {
  // A program in this folder loads the built packages, as a reader's does, and not their sources.
  const folder = dirname(MEMBER)
  const file = join(folder, `${page.replaceAll('/', '-')}-${index}.mjs`)
  writeFileSync(file, programsOf(page)[index])
  const shop = machine.checkout('shop')
  const start = async (port?: number): Promise<Program> => {
    const program = machine.start(shop, port === undefined ? {} : { PORT: String(port) }, file)
    await program.says('hearsay: ')
    return program
  }
  return [await start(ports[0]), await start(ports[1])]
}

const either = (programs: readonly Program[], beginning: string): Promise<string> =>
  Promise.any(programs.map((each) => each.says(beginning)))

describe('When an example program runs as two processes,', () => {
  it("the home page's example sends its report from only one process", async () => {
    const both = await twice('index.md', 1)
    await either(both, 'this process sends the report')
    await new Promise((resolve) => setTimeout(resolve, 500))
    expect(
      both.flatMap(({ lines }) => lines.filter((line) => line.includes('report'))),
    ).toHaveLength(1)
  })

  it('the example in "Start in five minutes" clears a cached price in both processes', async () => {
    const [one, other] = await twice('guides/start.md')
    await other.says('Type tea')
    other.tell('tea')
    for (const each of [one, other]) {
      await expect.poll(() => each.lines.join()).toMatch(/ changed tea\. Still in memory: coffee/)
    }
  })

  it('the topics example delivers a message to both processes, and prints the number of receivers', async () => {
    const [one, other] = await twice('guides/topics.md')
    other.tell('tea')
    await Promise.all([one.says('forgot tea'), other.says('forgot tea')])
    await other.says('2 processes were told')
  })

  it('the requests example answers a word count request in one of the processes', async () => {
    const both = await twice('guides/requests.md')
    both[1].tell('one two three')
    await Promise.all([both[1].says('3 words'), either(both, 'counting for')])
  })

  it('the objects example lets both processes play the same game', async () => {
    const both = await twice('guides/objects.md')
    await Promise.all([either(both, '1'), either(both, '2')])
  })

  it('the streams example lets one process resume a stream that the other produces', async () => {
    const ports = [await freePort(), await freePort()]
    await twice('guides/streams.md', 0, ports)
    const [one, other] = ports.map((port) => `http://127.0.0.1:${port}/chat`)
    await expect.poll(async () => (await fetch(other)).text()).toContain('unknown')
    const started = await fetch(one, { method: 'POST' })
    const whole = await (await fetch(other)).text()
    expect(whole).toBe(await started.text())
    const ids = Array.from(whole.matchAll(/^id: (.*)/gm), ([, id]) => id)
    const rest = await (await fetch(other, { headers: { 'last-event-id': ids[48] } })).text()
    expect(rest.match(/^data: .*/gm)).toEqual(['data: 50', 'data: "done"'])
  })

  it('the claims example sends the report from only one process', async () => {
    const [one, other] = await twice('guides/run-once.md')
    await expect.poll(() => one.lines.join()).toMatch(/: this process sends it/)
    await expect.poll(() => other.lines.join()).toMatch(/: (?:another one does|this process)/)
  })

  it('the singleton example runs its task in one process, and moves it to the other when the first is stopped', async () => {
    const both = await twice('guides/run-once.md', 1)
    const running = 'this process sends what waits'
    await either(both, running)
    const [first, second] = both[0].lines.includes(running) ? both : both.toReversed()
    expect(second.lines).not.toContain(running)
    first.child.kill('SIGTERM')
    await second.says(running)
  })

  it('the presence example shows a new user in both processes', async () => {
    const both = await twice('guides/presence.md')
    both[1].tell('ann')
    await Promise.all(both.map((each) => each.says('online: ann')))
  })

  it('the maps example switches a feature on in both processes', async () => {
    const both = await twice('guides/maps.md')
    both[1].tell('dark-mode')
    await Promise.all(both.map((each) => each.says('dark-mode is on')))
  })

  it('the limiters example enforces one limit across both processes', async () => {
    const both = await twice('guides/limiter.md')
    const said = (each: Program): string[] => each.lines.filter((line) => /left$|^wait/.test(line))
    for (const each of both) {
      while (!said(each).at(-1)?.startsWith('wait')) {
        const before = said(each).length
        each.tell('203.0.113.7')
        await expect.poll(() => said(each).length).toBe(before + 1)
      }
    }
    // Five, and as many again if the process that counts took longer than 50 ms to answer.
    const allowed = both.flatMap(said).filter((line) => line.endsWith('left'))
    expect(allowed.length).toBeLessThanOrEqual(10)
  })
})
