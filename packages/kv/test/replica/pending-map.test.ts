import { expect, it } from 'vitest'
import { PendingMap } from '../../src/replica/pending-map.ts'

it('PendingMap keeps its entries and their order when it replaces its internal Map', () => {
  const [pending, model] = [new PendingMap(), new Map()].map((map) => {
    for (let key = 0; key < 3_000; key++) {
      map.set(key, `value ${key}`)
      if (key % 100 !== 0) map.delete(key - 10)
    }
    return [map.size, [...map.values()], map.get(90), map.has(91)]
  })
  expect(pending).toEqual(model)
})
