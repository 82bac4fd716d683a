// Three of these processes have each a cache. One of them changes a price, and all forget theirs.
const { joinCluster } = require('hearsay')

async function main() {
  const cache = new Map([[7, 499]])
  const cluster = await joinCluster({ logger: false })
  const prices = cluster.topic('prices')
  const isForgotten = new Promise((resolve) => {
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

main()
