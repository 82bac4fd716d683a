import { deploy } from './support.ts'

/** Starts the processes. The one at index `at` is behind the line before its links open. */
export async function deployBehindLine(count, at, kbitPerSecond, hasCoordinator = false) {
  const { world } = await deploy(0)
  const options = hasCoordinator ? { coordinator: world.coordinator() } : {}
  // Machines are numbered from 1.
  world.network.throttle(at + 1, { kbitPerSecond, sendBufferBytes: 2 ** 22 })
  const all = []
  while (all.length < count) all.push(await world.join(options))
  await world.advance(2_000)
  return { world, all }
}
