// Checks that no adapter keeps a process running after it has left the cluster.
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { createNetwork, installNpm, Process, startMember } from '../../support/index.ts'
import { variants } from '../../support/variants.ts'
import { adapters } from '../load/adapters.mjs'

const program = join(import.meta.dirname, 'fixtures/adapters.mjs')
const all = Object.keys(adapters)
const installed = all.filter((name) => adapters[name].needs === undefined)
const others = all.filter((name) => !installed.includes(name)).map((name) => [name, [name]])

it.each(variants(['every adapter whose host is installed', installed], ...others))(
  'a process that uses %s exits by itself after leave()',
  async (title: string, names) => {
    const needs = adapters[title]?.needs
    const folder = needs && (await installNpm(`load-${title}`, needs, '--omit=optional'))
    const network = await createNetwork()
    const env = { ...network.sharedFile, NODE_PATH: folder && join(folder, 'node_modules') }
    const [host, other] = network.publish(network.hosts(2))
    await startMember({ host: other, env })
    const child = new Process([process.execPath, program, ...names], { host, env })
    await child.printed(/^used$/m)
    expect(await child.stop(), child.output).toBe(0)
  },
)
