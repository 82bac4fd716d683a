import { generateKeyPairSync } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { readArguments } from '../command-line.ts'
import { Mempool } from './mempool.ts'
import { pay, type Transaction } from './transaction.ts'

const usage = `usage: npm run example mempool
Twenty nodes; payments arrive at one of them, drawn at random, and are soon at all.`
readArguments(usage, {})

const NODES = 20
const PAYMENTS = 200
const EVERY_MS = 20

/** When each payment was made, and how long each node waited for it. */
const madeAt = new Map<string, number>()
const waits: number[] = []
function arrived({ to }: Transaction): void {
  waits.push(performance.now() - (madeAt.get(to) ?? 0))
}

const nodes = Array.from({ length: NODES }, () => new Mempool(arrived))
for (const [index, node] of nodes.entries()) {
  await node.start(`node-${index + 1}`, index === 0 ? [] : [nodes[0].address])
}
while (nodes.some(({ peers }) => peers < NODES - 1)) await pause(50)
console.log(`${NODES} nodes know each other.`)

const wallet = generateKeyPairSync('ed25519')
const someNode = (): Mempool => nodes[Math.floor(Math.random() * NODES)]
for (let number = 0; number < PAYMENTS; number++) {
  madeAt.set(`shop-${number}`, performance.now())
  someNode().take(pay(wallet, `shop-${number}`, 1 + number))
  await pause(EVERY_MS)
}
while (nodes.some(({ waiting }) => waiting.size < PAYMENTS)) await pause(50)

const sorted = waits.sort((one, other) => one - other)
const share = (part: number): string =>
  `${Math.round(sorted[Math.floor((sorted.length - 1) * part)])} ms`
const heard = nodes.reduce((sum, { counts }) => sum + counts.heard, 0)
console.log(`${PAYMENTS} payments are at all nodes, each once.`)
console.log(
  `A node has one after ${share(0.5)} (half), ${share(0.99)} (99 of 100), ${share(1)} (the last).`,
)
console.log(`For each payment a node was told ${(heard / NODES / PAYMENTS).toFixed(1)} times.`)

const forged = pay(wallet, 'thief', 1_000_000)
forged[forged.length - 2] ^= 1
nodes[0].tell(forged)
await pause(2_000)
const others = nodes.slice(1)
const count = (which: (node: Mempool) => boolean): number => others.filter(which).length
const came = count(({ counts }) => counts.refused > 0)
const taken = count(({ waiting }) => waiting.size > PAYMENTS)
const passedOn = count(({ counts }) => counts.passedOn > PAYMENTS)
console.log(
  `A forged payment came to ${came} of ${others.length} others: taken by ${taken}, passed on by ${passedOn || 'none'}.`,
)

// Agreeing on a block is the job of a consensus protocol. Here, every node is simply given it.
const block = [...nodes[0].waiting.keys()]
for (const node of nodes) node.confirm(block)
const left = Math.max(...nodes.map(({ waiting }) => waiting.size))
console.log(`A block confirms ${block.length} payments, and ${left} still wait.`)

await Promise.all(nodes.map((node) => node.stop()))
