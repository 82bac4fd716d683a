import { expect } from 'vitest'
import { type Access, CLAIMS, startHolder } from './stored.ts'

/** Each refusal stands beside a new name that is granted, so a coordinator that is away fails. */
export async function expectLeases(coordinator: Access) {
  const holder = await startHolder(coordinator)
  expect(await holder.call('claim', 'new')).toBe(true)
  for (const key of CLAIMS) expect(await holder.call('claim', key)).toBe(false)
  await holder.call('singleton', 'outbox')
  await holder.call('singleton', 'new')
  await holder.event({ type: 'running', name: 'new' })
  expect(await holder.call('tryLock', 'held')).toBeUndefined()
  expect(await holder.call('tryLock', 'released')).toBeTypeOf('bigint')
  expect(holder.events).toEqual([{ type: 'running', name: 'new' }])
  return holder
}
