import { describe, expect, it, onTestFinished } from 'vitest'
import { beginEdit } from '../../src/logic/edited-text.ts'
import { importInPage } from '../page.ts'
import { IN_AN_HOUR, NOON, OneKey } from './one-key.ts'

const [{ copiedFrom, drafts, saveDraft, setDraft }, { KeyWriter }, { heardAt }] =
  await importInPage(() =>
    Promise.all([
      import('../../src/state/drafts.ts'),
      import('../../src/state/key-writer.ts'),
      import('../../src/state/connection.ts'),
    ]),
  )

/** At noon, the user has changed the key from `first` to `mine`. */
function editing(fields = {}) {
  const key = new OneKey()
  const draft = () => drafts.value.get('k')
  heardAt.value = Date.parse(NOON)
  const over = key.put('first')
  setDraft('k', { text: beginEdit('mine'), over, writer: new KeyWriter(), ...fields })
  onTestFinished(() => {
    setDraft('k', undefined)
    copiedFrom.clear()
    heardAt.value = 0
  })
  const save = (shown = key.stored) =>
    saveDraft('k', draft(), shown, () => Promise.resolve(key.stored))
  return { key, draft, save }
}

describe('saveDraft', () => {
  it('ends the draft once it is saved', async () => {
    const { key, draft, save } = editing()
    await save()
    expect(key.text).toBe('mine')
    expect(draft()).toBeUndefined()
  })

  it('ties copied text to the saved version, so that a second paste overwrites no later change', async () => {
    const { key, save } = editing()
    copiedFrom.set('k', key.stored)
    await save()
    expect(copiedFrom.get('k')).toEqual({ version: 'v2' })
  })

  it('ties no later paste to the saved version if nothing was copied', async () => {
    await editing().save()
    expect(copiedFrom.has('k')).toBe(false)
  })

  it('keeps text that was typed during the save', async () => {
    const { key, draft, save } = editing()
    const saving = save()
    setDraft('k', { ...draft(), text: beginEdit('more') })
    await saving
    await save()
    expect(key.text).toBe('more')
  })

  it('writes once if it is called again during a save', async () => {
    const { key, save } = editing()
    await Promise.all([save(), save()])
    expect(key.stored.version).toBe('v2')
  })

  it("keeps the draft after a conflict, with the other writer's value", async () => {
    const { key, draft, save } = editing()
    const theirs = key.put('theirs')
    await save()
    expect(draft()).toMatchObject({ text: { shown: 'mine' }, theirs, isSaving: false })
  })

  it('creates a key again, without its expiry, if the page shows it as deleted', async () => {
    const { key, save } = editing({ expiresAt: IN_AN_HOUR })
    key.stored = null
    await save()
    expect(key.text).toBe('mine')
    expect(key.stored.expiresAt).toBeUndefined()
  })

  it('creates a key that was deleted unseen only at the second save', async () => {
    const { key, save } = editing()
    const shown = key.stored
    key.stored = null
    await save(shown)
    expect(key.text).toBeUndefined()
    await save(shown)
    expect(key.text).toBe('mine')
  })

  it.each([
    ['keeps an expiry in the future', { expiresAt: IN_AN_HOUR }, IN_AN_HOUR],
    ['drops an expiry that has passed', { expiresAt: NOON }, undefined],
    ['drops an expiry on request', { expiresAt: IN_AN_HOUR, dropsExpiry: true }, undefined],
  ])('%s', async (_, fields, expiresAt) => {
    const { key, save } = editing(fields)
    await save()
    expect(key.stored).toMatchObject({ origin: 'here', expiresAt })
  })
})
