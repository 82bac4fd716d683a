import { describe, expect, it } from 'vitest'
import { actionsTexts } from '../../src/i18n/actions-texts.ts'
import { eventsTexts } from '../../src/i18n/events-texts.ts'
import { fill } from '../../src/i18n/fill.ts'
import { keysTexts } from '../../src/i18n/keys-texts.ts'
import { languageOf, languages } from '../../src/i18n/language.ts'
import { membersTexts } from '../../src/i18n/members-texts.ts'
import { nowTexts } from '../../src/i18n/now-texts.ts'
import { shellTexts } from '../../src/i18n/shell-texts.ts'
import { topicsTexts } from '../../src/i18n/topics-texts.ts'
import { workTexts } from '../../src/i18n/work-texts.ts'

const tables = [
  ...[shellTexts, nowTexts, membersTexts, keysTexts],
  ...[topicsTexts, eventsTexts, actionsTexts, workTexts],
]
const texts = tables.flatMap((table) => Object.entries<readonly string[]>(table))

describe("the dashboard's texts", () => {
  it('exist in every language', () => {
    for (const [key, forms] of texts) {
      expect(forms, key).toHaveLength(languages.length)
      expect(
        forms.every((form) => form.trim() !== ''),
        key,
      ).toBe(true)
    }
  })

  it('have the same placeholders in every language', () => {
    for (const [key, [english = '', chinese = '']] of texts) {
      expect(placeholders(chinese), key).toEqual(placeholders(english))
    }
  })

  it('say in Chinese that no member was newly suspected, and not that all have answered, since one may be dead', () => {
    const [, chinese] = nowTexts.calmSince
    expect(chinese).toContain('没有新的疑似故障')
    expect(chinese).not.toContain('所有成员')
  })

  it('say in the Chinese legend that members cannot reach this one, and not that they are unreachable', () => {
    expect([nowTexts.keyLost[1], nowTexts.keyOne[1]]).toEqual([
      '多数成员连不上它',
      '只有一个成员连不上它',
    ])
  })

  it('have no duplicate keys', () => {
    const keys = texts.map(([key]) => key)
    expect(keys.filter((key, index) => keys.indexOf(key) !== index)).toEqual([])
  })

  it('have their placeholders replaced by the given values, while a placeholder without a value stays as it is', () => {
    expect(fill('{a} of {b} {a} {c}', { a: 1, b: '{a}' })).toBe('1 of {a} 1 {c}')
  })

  it.each([
    [0, '0 keys'],
    [1, '1 key'],
    [2, '2 keys'],
  ])('have the form of the noun that fits %i', (count, expected) => {
    expect(fill('{count} [key|keys]', { count })).toBe(expected)
  })
})

describe('languageOf', () => {
  it.each([
    [['zh-TW', 'en'], 'zh'],
    [['fr', 'zh'], 'zh'],
    [[undefined, 'EN-gb'], 'en'],
    [['de'], 'en'],
    [[], 'en'],
  ])('maps the preferred languages %j to %s', (wishes, expected) => {
    expect(languageOf(wishes)).toBe(expected)
  })
})

function placeholders(text: string): string[] {
  return (text.match(/\{\w+\}/g) ?? []).sort()
}
