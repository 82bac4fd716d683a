import { readdirSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { describe, expect, it } from 'vitest'

const root = join(import.meta.dirname, '../..')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

/** Each document in Chinese, and the English one that it has to say the same as. */
const translations = [
  ...[
    '',
    'packages/memberlist/',
    'packages/kv/',
    'examples/key-value/',
    'examples/production/',
  ].map((folder) => [`${folder}README.zh-CN.md`, `${folder}README.md`]),
  ...readdirSync(join(root, 'docs/zh'), { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => file.endsWith('.md'))
    .map((file) => [`docs/zh/${file}`, `docs/${file}`]),
]

/**
 * What a document has in every language, in its order: the levels of its headings, items of lists,
 * components, code without comments, and the names and figures in each row of a table.
 */
function outline(document: string): string[] {
  const parts = document.match(/^```.*?^```|^(?:#+| *-| *\d+\.) |^<[A-Z][^\n]*|^\|[^\n]*/gms) ?? []
  return parts.map((part) => {
    if (part.startsWith('```')) return part.replace(/\s+(?:#|\/\/) .*$/gm, '')
    if (part.startsWith('|')) return namesAndFigures(part)
    return part
  })
}

function namesAndFigures(row: string): string {
  const text = row.replace(/\]\([^)]*\)/g, ']')
  return `| ${(text.match(/`[^`]+`|\d+(?:[.,]\d+)*/g) ?? []).sort().join(' ')}`
}

/** What a document leads to, as files of the repository. */
function targets(path: string): string[] {
  const links = Array.from(read(path).matchAll(/\]\(([^)\s#]+)[^)]*\)/g), ([, link]) => link)
  return links.map((link) => (/^https?:/.test(link) ? link : posix.join(posix.dirname(path), link)))
}

/** The same, by the English names. */
const linked = (path: string): string[] =>
  targets(path)
    .map((file) => file.replace('docs/zh/', 'docs/').replace('.zh-CN', ''))
    .sort()

describe.each(translations)('The translation %s', (chinese, english) => {
  it(`has the sections, lists, code and tables of ${english}`, () => {
    expect(outline(read(chinese))).toEqual(outline(read(english)))
  })

  it(`links to the same documents as ${english}`, () => {
    expect(linked(chinese)).toEqual(linked(english))
  })

  it('links to the Chinese version of a document if there is one', () => {
    const files = targets(chinese).filter((file) => !file.startsWith('docs/zh/'))
    const translated = new Set(translations.map(([, original]) => original))
    expect(files.filter((file) => translated.has(file) && file !== english)).toEqual([])
  })
})
