export const languages = ['en', 'zh'] as const
export type Language = (typeof languages)[number]

/**
 * Picks the first of the user's preferred languages that the page supports. `zh-TW` gets Chinese.
 */
export function languageOf(preferences: readonly (string | undefined)[]): Language {
  for (const preference of preferences) {
    const primary = preference?.toLowerCase().split('-')[0]
    const found = languages.find((language) => language === primary)
    if (found !== undefined) return found
  }
  return 'en'
}

/**
 * A table of UI strings. Each key has one string for each language, in the order of `languages`.
 */
export type Texts = Readonly<Record<string, readonly [en: string, zh: string]>>
