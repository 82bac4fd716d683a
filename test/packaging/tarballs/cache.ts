// The program of cache.cjs in TypeScript.
import { type Cluster, HearsayError, joinCluster, type Topic } from 'hearsay'

interface Price {
  readonly id: number
}

async function main(): Promise<void> {
  const cache = new Map<number, number>([[7, 499]])
  const cluster: Cluster = await joinCluster({ logger: false })
  const prices: Topic<Price> = cluster.topic<Price>('prices')
  const isForgotten = new Promise<void>((resolve) => {
    prices.subscribe(({ id }) => {
      cache.delete(id)
      resolve()
    })
  })
  if (await cluster.claim('change the price', { ttlMs: 60_000 })) {
    // Until all three have subscribed.
    while ((await prices.publish({ id: 7 })).receivers < 3) {
      await new Promise((resolve) => setTimeout(resolve, 100))
    }
  }
  await isForgotten
  console.log(`${cache.size} prices left`)
}

main().catch((error: unknown) => {
  console.error(error instanceof HearsayError ? error.code : error)
})
