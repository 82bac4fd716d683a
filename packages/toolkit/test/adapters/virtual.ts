import { onTestFinished } from 'vitest'
import type { Cluster } from '../../src/index.ts'
import { createTestNetwork } from '../../src/testing.ts'

/** Members in virtual time, which end with the test. */
export async function virtualCluster(size: number, seed = 1) {
  const network = createTestNetwork({ seed })
  onTestFinished(() => network.close())
  const warnings: string[] = []
  const logger = { info: () => undefined, warn: (text: string) => void warnings.push(text) }
  const members: Cluster[] = []
  while (members.length < size) members.push(await network.join({ logger }))
  await network.advance(100)
  return { network, members, warnings }
}
