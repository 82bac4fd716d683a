import { lan, local, type SettingDefinition, settingDefinitions, wan } from '@hearsay/memberlist'
import { settingsInChinese } from './settings-in-chinese.ts'

const BEGIN = '<!-- settings: npm run docs -->'
const END = '<!-- end of settings -->'

type Language = 'en' | 'zh'

const columns: Readonly<Record<Language, string>> = {
  en: '| setting | meaning | lan | wan | local | range | in Go |',
  zh: '| 设置 | 含义 | lan | wan | local | 范围 | Go 里的名称 |',
}

/** The documents that have the table. */
export const tuningDocuments: readonly (readonly [path: string, language: Language])[] = [
  ['docs/operations/tuning.md', 'en'],
  ['docs/zh/operations/tuning.md', 'zh'],
]

/** A row for each setting, out of what the code itself checks by. */
export function settingsTable(language: Language): string {
  const profiles = { lan: lan(), wan: wan(), local: local() }
  const rows = Object.entries(settingDefinitions).map(([name, definition]) => {
    const { go, meaning }: SettingDefinition = definition
    const key = name as keyof typeof settingDefinitions
    const explained = language === 'zh' ? settingsInChinese[key] : meaning
    const values = [profiles.lan[key], profiles.wan[key], profiles.local[key]].map(shown)
    const [lanValue, ...others] = values
    const differing = others.map((value) => (value === lanValue ? '' : value))
    const inGo = go === undefined ? '' : `\`${go}\``
    return `| \`${name}\` | ${explained} | ${lanValue} | ${differing.join(' | ')} | ${range(definition, language)} | ${inGo} |`
  })
  return [columns[language], '| --- | --- | --- | --- | --- | --- | --- |', ...rows].join('\n')
}

/** The document with the table of now between its marks. */
export function withSettingsTable(document: string, language: Language): string {
  const begin = document.indexOf(BEGIN)
  const end = document.indexOf(END)
  if (begin < 0 || end < begin) throw new Error(`The document has no ${BEGIN} … ${END}.`)
  const before = document.slice(0, begin + BEGIN.length)
  return `${before}\n\n${settingsTable(language)}\n\n${document.slice(end)}`
}

function range({ min, max }: SettingDefinition, language: Language): string {
  if (min === undefined || max === undefined) return ''
  return `${shown(min)} ${language === 'zh' ? '至' : 'to'} ${shown(max)}`
}

export function shown(value: number | boolean | undefined): string {
  return typeof value === 'number' ? value.toLocaleString('en') : String(value)
}
