import { setTimeout as pause } from 'node:timers/promises'
import { joinCluster } from 'hearsay'
import { type Child, start } from '../children.ts'
import { readArguments } from '../command-line.ts'
import { Gateway } from './gateway.ts'

const usage = `usage: npm run example services
A gateway and three instances under constant load, through a rolling deploy and a crash.`
readArguments(usage, {})

const REQUEST_EVERY_MS = 10

const cluster = await joinCluster({ name: 'gateway', logger: false })
const gateway = new Gateway(cluster)
const total = { answered: 0, retries: 0, failed: 0 }
let answers = new Map<string, number>()

async function request(): Promise<void> {
  try {
    const { from, retries } = await gateway.get('images', '/')
    answers.set(from, (answers.get(from) ?? 0) + 1)
    total.answered++
    total.retries += retries
  } catch (error) {
    total.failed++
    console.error(String(error))
  }
}

async function startInstance(name: string): Promise<Child> {
  const instance = start(new URL('service.ts', import.meta.url), name)
  while (!cluster.members.some((member) => member.name === name)) await pause(10)
  return instance
}

/** Counts each instance's responses for one second. */
async function show(what: string): Promise<void> {
  answers = new Map()
  await pause(1_000)
  const each = [...answers].sort().map(([name, count]) => `${name} ${String(count).padStart(2)}`)
  console.log(`${what.padEnd(34)} ${each.join('   ')}`)
}

const old = await Promise.all(['images-1', 'images-2', 'images-3'].map(startInstance))
const load = setInterval(request, REQUEST_EVERY_MS)
await show('three instances')

let last: Child | undefined
for (const instance of old) {
  const name = `images-${old.indexOf(instance) + 4}`
  last = await startInstance(name)
  instance.process.kill('SIGTERM')
  await instance.ended
  await show(`deploy: ${name} replaces ${instance.name}`)
}

last?.process.kill('SIGKILL')
await show(`${last?.name} was killed`)
clearInterval(load)

const { answered, retries, failed } = total
console.log(`\n${answered} requests answered, ${retries} sent again, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
await cluster.leave()
process.exit()
