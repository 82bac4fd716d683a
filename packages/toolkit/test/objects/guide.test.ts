import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { createTestNetwork } from '../../src/testing.ts'

const AsyncFunction = (async () => undefined).constructor

it.each(['guides', 'zh/guides'])(
  'the game in docs/%s/objects.md keeps its confirmed moves when its process loses the lease',
  { tags: 'slow' },
  async (folder) => {
    const page = readFileSync(new URL(`../../../../docs/${folder}/objects.md`, import.meta.url))
    const code = /```js\n(.*?)```/s.exec(page)[1].replace(/^(import|console\.log).*$/gm, '')
    const program = new AsyncFunction('joinCluster', `${code}\nreturn games`)
    await using network = createTestNetwork({ seed: 1 })
    const coordinator = network.coordinator()
    const clusters = [await network.join({ coordinator }), await network.join({ coordinator })]
    const [games] = await Promise.all(clusters.map((cluster) => program(() => cluster)))
    for (const move of ['e4', 'e5']) await games.get('g7').move(move)
    for (const cluster of clusters) coordinator.cutOff(cluster)
    await network.advance(10_000)
    network.heal()
    await network.advance(10_000)
    expect(await games.get('g7').moves()).toEqual(['e4', 'e5'])
  },
)
