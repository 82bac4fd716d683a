import { describe, expect, it } from 'vitest'
import { ALIVE, DEAD, SUSPECT } from '../../src/core/table/state.ts'
import { VersionOverlap } from '../../src/core/table/versions.ts'
import { Span } from '../../src/wire/span.ts'

function span(versions: readonly number[]): Span {
  const result = new Span()
  result.set(Uint8Array.from(versions), 0, versions.length)
  return result
}

const us = Uint8Array.of(1, 5, 2, 0, 0, 0)

function overlap(...entries: readonly { state?: number; versions: readonly number[] }[]): boolean {
  const versions = new VersionOverlap()
  for (const { state = ALIVE, versions: each } of entries) versions.add(state, span(each))
  versions.addKnown(ALIVE, us)
  return !versions.isEmpty
}

describe('VersionOverlap', () => {
  it('is compatible if every member understands each version in use', () => {
    expect(overlap()).toBe(true)
    expect(overlap({ versions: [1, 5, 5, 0, 0, 0] }, { versions: [2, 4, 3, 0, 0, 0] })).toBe(false)
    expect(overlap({ versions: [1, 5, 4, 0, 0, 0] }, { versions: [2, 4, 3, 0, 0, 0] })).toBe(true)
  })

  it('is incompatible if another member does not understand our version', () => {
    expect(overlap({ versions: [3, 5, 3, 0, 0, 0] })).toBe(false)
    expect(overlap({ versions: [1, 1, 1, 0, 0, 0] })).toBe(false)
  })

  it("is incompatible if we do not understand another member's version", () => {
    expect(overlap({ versions: [1, 9, 6, 0, 0, 0] })).toBe(false)
  })

  it('checks which version a dead or suspected member uses, but ignores which versions it supports', () => {
    expect(overlap({ state: DEAD, versions: [5, 5, 2, 0, 0, 0] })).toBe(true)
    expect(overlap({ state: SUSPECT, versions: [5, 5, 2, 0, 0, 0] })).toBe(true)
    expect(overlap({ state: DEAD, versions: [1, 5, 6, 0, 0, 0] })).toBe(false)
  })

  it('applies the same rule to delegate versions', () => {
    expect(overlap({ versions: [1, 5, 2, 0, 3, 0] })).toBe(true)
    expect(overlap({ versions: [1, 5, 2, 1, 3, 1] })).toBe(false)
    expect(overlap({ versions: [1, 5, 2, 0, 3, 2] })).toBe(false)
  })

  it('treats a member without version information as using version 0', () => {
    expect(overlap({ versions: [] })).toBe(false)
    expect(overlap({ versions: [1, 5, 2, 0, 0] })).toBe(false)
  })

  it('describes the versions that all members understand, and those in use', () => {
    const versions = new VersionOverlap()
    versions.add(ALIVE, span([3, 9, 7, 0, 2, 1]))
    versions.addKnown(ALIVE, us)
    expect(versions.describe()).toBe(
      'all members support protocol versions 3 to 5, and versions 2 to 7 are in use; ' +
        'all members support delegate protocol versions 0 to 0, and versions 0 to 1 are in use',
    )
  })
})
