import fc from 'fast-check'
import { expect, it } from 'vitest'
import { MAX_COUNTER, MAX_MS, versionText, Write } from '../../src/replica/write.ts'

it("versionText formats a version as 12 hex digits for the time, 4 for the counter, and the writer's id", () => {
  const origin = { id: '0123456789abcdef', name: 'a' }
  const fields = { key: 'k', origin, number: 1, isDelete: true, expiresAt: 0, value: undefined }
  const hex = (value: number, digits: number) => value.toString(16).padStart(digits, '0')
  fc.assert(
    fc.property(fc.integer({ min: 0, max: MAX_MS }), fc.nat(MAX_COUNTER), (ms, counter) => {
      const version = versionText(new Write({ ...fields, stamp: { ms, counter } }))
      expect(version).toBe(`${hex(ms, 12)}-${hex(counter, 4)}-${origin.id}`)
    }),
    { seed: 1 },
  )
})
