import { language } from '../state/preferences.ts'
import { actionsTexts } from './actions-texts.ts'
import { eventsTexts } from './events-texts.ts'
import { fill, type Placeholders } from './fill.ts'
import { keysTexts } from './keys-texts.ts'
import { languages } from './language.ts'
import { membersTexts } from './members-texts.ts'
import { nowTexts } from './now-texts.ts'
import { shellTexts } from './shell-texts.ts'
import { topicsTexts } from './topics-texts.ts'
import { workTexts } from './work-texts.ts'

/** The UI strings of all views. Placeholders in braces are replaced by values. */
const texts = {
  ...shellTexts,
  ...nowTexts,
  ...membersTexts,
  ...eventsTexts,
  ...topicsTexts,
  ...keysTexts,
  ...actionsTexts,
  ...workTexts,
}

export type TextKey = keyof typeof texts

type Values<Key extends TextKey> = [Placeholders<(typeof texts)[Key][0]>] extends [never]
  ? []
  : [values: Readonly<Record<Placeholders<(typeof texts)[Key][0]>, string | number>>]

/**
 * Returns a UI string in the user's language. Components that call this render again when the
 * language changes.
 */
export function t<Key extends TextKey>(key: Key, ...[values]: Values<Key>): string {
  const text = texts[key][languages.indexOf(language.value)] ?? key
  return values === undefined ? text : fill(text, values)
}

/**
 * Looks up a UI string whose key is built from the agent's data. Returns undefined for an unknown
 * key.
 */
export function textIfKnown(key: string): string | undefined {
  const forms = Object.hasOwn(texts, key) ? texts[key as TextKey] : undefined
  return forms?.[languages.indexOf(language.value)]
}

/** Lists the first few names, followed by the number of remaining ones. */
export function namesText(names: readonly string[], maxNames = 3): string {
  const first = names.slice(0, maxNames).join(', ')
  const count = names.length - maxNames
  return count > 0 ? t('namesAndMore', { names: first, count }) : first
}

/** Translates the name of an event type. An unknown type is shown as the agent sent it. */
export function eventText(kind: string): string {
  return textIfKnown(`event_${kind}`) ?? kind
}
