import { expect, it } from 'vitest'
import { variants } from '../../support/variants.ts'
import { agentOn, createHosts } from './sites.ts'

it.each(variants(128, 64))(
  'a new agent copies the store over %i kbit/s, and nobody blames the MTU',
  async (rate) => {
    const [near, far] = await createHosts(2)
    const source = await agentOn(near)
    for (let key = 0; key < 30; key++) await source.put(key, 10_000)
    near.throttle(rate)
    const newcomer = await agentOn(far, source)
    await expect.poll(newcomer.store, { interval: 1_000 }).toMatchObject({ keys: 30 })
    expect(source.output + newcomer.output).not.toContain('MTU')
  },
)
