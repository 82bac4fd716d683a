import { describe, expect, it } from 'vitest'
import { visible } from '../../src/logic/visible.ts'

describe('escaping invisible characters', () => {
  it.each([
    ['node-1', 'node-1'],
    ['\u202egpj.exe', '\\u{202e}gpj.exe'],
    ['a\u200bb\u009b\u0000', 'a\\u{200b}b\\u{9b}\\u{0}'],
    ['\udcff', '\\u{dcff}'],
    ['two\n\tlines, 世界 👩‍👧 می‌خواهم', 'two\n\tlines, 世界 👩‍👧 می‌خواهم'],
  ])('shows %j as %j', (text, seen) => {
    expect(visible(text)).toBe(seen)
  })
})
