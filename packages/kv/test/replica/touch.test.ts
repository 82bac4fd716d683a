import { describe, expect, it } from 'vitest'
import { Touch } from '../../src/replica/touch.ts'

const store = { answersConditions: true }
const inMemory = { ...store, isMapInMemory: true }
const member = (name, claims = store, address = `${name}:7946`) => ({ name, address, claims })

/** The store `a`, which lists one store for each letter. Capitals are programs without a disk. */
function listing(names, { hasDisk = true, self = store, stored = undefined, label = 'shop' } = {}) {
  const touch = new Touch(hasDisk, stored)
  touch.start(member('a', self), label)
  for (const name of names) touch.present(member(name, name < 'a' ? inMemory : store))
  return touch
}

function losing(names, lost, options) {
  const touch = listing(names, options)
  for (const name of lost) touch.failed(name)
  return touch
}

const restarted = (touch, options) => listing('', { stored: touch.takeUnsaved(), ...options })

describe('A running store', () => {
  it.for([
    ['', '', true],
    ['b', 'b', false],
    ['bc', 'b', true],
    ['bc', 'bc', false],
    ['bcd', 'bc', false],
    ['bcde', 'bc', true],
  ])('that listed "%s" and has lost "%s" is in touch: %s', ([names, lost, isInTouch]) => {
    expect(losing(names, lost).answer).toMatchObject({ isInTouch, missing: [...lost] })
  })

  it('is in a tie only if it has lost exactly half', () => {
    expect(losing('b', 'b').answer.isTie).toBe(true)
    expect(losing('bc', 'bc').answer.isTie).toBe(false)
  })

  it.for([
    ['the lost store returns', (touch) => touch.present(member('b'))],
    ['it returns without a store', (touch) => touch.present(member('b', {}))],
    ['its end is seen', (touch) => touch.ended('b')],
    ['another process has its address', (touch) => touch.present(member('x', {}, 'b:7946'))],
    ['an operator forgets it', (touch) => touch.forget('b')],
    ['a third store joins', (touch) => touch.present(member('c'))],
  ])('is back in touch when %s', ([, event]) => {
    const touch = losing('b', 'b')
    event(touch)
    expect(touch.answer.isInTouch).toBe(true)
  })

  it('does not lose a store whose end it has seen before the verdict', () => {
    const touch = listing('b')
    touch.ended('b')
    touch.failed('b')
    expect(touch.answer.isInTouch).toBe(true)
  })

  it('does not lose a failed member that had no store', () => {
    expect(losing('', 'x').answer).toMatchObject({ isInTouch: true, missing: [] })
  })

  it('does not forget a store that it lists', () => {
    const touch = listing('b')
    expect(touch.forget('b')).toBe(false)
    expect(touch.answer.listed).toBe(1)
  })

  it('keeps counting a listed store at whose address gossip lists an older name', () => {
    const touch = listing('b')
    touch.present(member('old', store, 'b:7946'))
    touch.failed('b')
    expect(touch.answer.missing).toEqual(['b'])
  })

  it('drops the stores that gossip has forgotten only once it is in touch', () => {
    const touch = losing('bc', 'bc')
    for (const name of 'bc') touch.gossipForgot(name)
    expect(touch.answer.missing).toEqual(['b', 'c'])
    touch.present(member('b'))
    expect(touch.answer.missing).toEqual([])
  })

  it('drops the forgotten stores, but no other, on the word of a store that is in touch', () => {
    const touch = losing('bcde', 'bcd')
    for (const name of 'bc') touch.gossipForgot(name)
    touch.caughtUp('e', false)
    expect(touch.answer.missing).toEqual(['b', 'c', 'd'])
    touch.caughtUp('e', true)
    expect(touch.answer).toMatchObject({ isInTouch: true, missing: ['d'] })
  })

  it('keeps at most 1,024 forgotten stores', () => {
    const names = Array.from({ length: 1_030 }, (_, index) => `n${index}`)
    const touch = losing(names, names)
    for (const name of names) touch.gossipForgot(name)
    expect(touch.answer.missing).toHaveLength(1_024)
  })

  it('never counts a process that only has maps', () => {
    const touch = losing('bc', 'bc', { hasDisk: false })
    for (const name of 'xyz') touch.present(member(name, { isMapInMemory: true }))
    expect(touch.answer).toMatchObject({ isInTouch: false, listed: 0 })
  })
})

describe('Programs without a disk', () => {
  const program = { hasDisk: false, self: inMemory }

  it('do not count for a store with a disk', () => {
    expect(losing('XY', 'XY').answer.isInTouch).toBe(true)
    expect(losing('bXY', 'b').answer.isInTouch).toBe(false)
  })

  it('count among themselves', () => {
    expect(losing('XY', 'X', program).answer.isInTouch).toBe(true)
    expect(losing('XY', 'XY', program).answer.isInTouch).toBe(false)
  })

  it('do not outvote a store with a disk, which is in touch without them', () => {
    expect(losing('bXY', 'b', program).answer.isInTouch).toBe(false)
  })

  it('are in touch again once the only agent has been replaced', () => {
    expect(losing('bcX', 'b', program).answer.isInTouch).toBe(true)
  })
})

describe('A restarted store', () => {
  it('is out of touch, and not in a tie, while a store that it remembers is missing', () => {
    expect(restarted(listing('b')).answer).toMatchObject({
      isInTouch: false,
      isTie: false,
      missing: ['b'],
    })
  })

  it('is in touch if it saw all the others end', () => {
    const touch = listing('bc')
    for (const name of 'bc') touch.ended(name)
    expect(restarted(touch).answer.isInTouch).toBe(true)
  })

  it('remembers the stores that it had lost, also after a further restart', () => {
    const second = restarted(losing('bc', 'bc'))
    second.present(member('d'))
    expect(restarted(second).answer.missing).toEqual(['b', 'c', 'd'])
  })

  it('remembers the new address of a store', () => {
    const touch = listing('b')
    touch.takeUnsaved()
    touch.present(member('b', store, 'moved:7946'))
    expect(touch.takeUnsaved().stores).toEqual([{ name: 'b', address: 'moved:7946' }])
  })

  it('remembers nobody under another label, and leaves its memory as it is', () => {
    const touch = restarted(listing('b'), { label: 'drill' })
    expect(touch.answer.isInTouch).toBe(true)
    expect(touch.takeUnsaved()).toBeUndefined()
  })

  it('is in touch once it has caught up with one store that is', () => {
    const touch = restarted(listing('bcd'))
    touch.present(member('x'))
    expect(touch.answer.isInTouch).toBe(false)
    touch.caughtUp('x', true)
    expect(touch.answer).toMatchObject({ isInTouch: true, missing: [] })
  })

  it('must catch up with all that it remembers if none of them is in touch', () => {
    const touch = restarted(listing('bc'))
    for (const name of 'bc') touch.present(member(name))
    touch.caughtUp('b', false)
    expect(touch.answer.isInTouch).toBe(false)
    touch.caughtUp('c', false)
    expect(touch.answer.isInTouch).toBe(true)
  })

  it('does not take the word of a process that only has maps', () => {
    const touch = restarted(listing('b'))
    touch.present(member('x', {}))
    touch.caughtUp('x', true)
    expect(touch.answer.isInTouch).toBe(false)
  })

  it.for(['b', 'x'])('goes on waiting if %s is at the address of b, without a store', (name) => {
    const touch = restarted(listing('b'))
    touch.present(member(name, {}, 'b:7946'))
    expect(touch.answer.missing).toEqual(['b'])
    touch.present(member(name, store, 'b:7946'))
    expect(touch.answer.missing).toEqual([])
  })

  it.for([
    ['address', member('b', store, 'a:7946')],
    ['name', member('a', store, 'b:7946')],
  ])('that has got the %s of a former peer waits until it meets a store', ([, former]) => {
    const touch = listing('', { stored: { label: 'shop', stores: [former] } })
    touch.present(member('application', {}))
    expect(touch.answer.missing).toEqual([former.name])
    touch.present(member('x'))
    expect(touch.answer.missing).toEqual([])
  })
})
