import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { describe, expect, it } from 'vitest'
import { commands } from '../../packages/agent/src/cli/commands/all.ts'
import { documentPaths, halfSourced, withBounds } from '../../scripts/docs/bounds.ts'
import { tuningDocuments, withSettingsTable } from '../../scripts/docs/settings-table.ts'
import { settingsType, settingsTypeFile } from '../../scripts/docs/settings-type.ts'

const root = join(import.meta.dirname, '../..')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

const documents = documentPaths().map((path) => relative(root, path).replaceAll('\\', '/'))

const sourceFiles = readdirSync(join(root, 'packages')).flatMap((name) =>
  readdirSync(join(root, 'packages', name, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => `packages/${name}/src/${file}`),
)
const sourceWords = new Set(sourceFiles.flatMap((file) => read(file).match(/\w+/g) ?? []))

/** Everything between single backticks. */
function spans(text: string): string[] {
  const prose = text.replace(/^```.*?^```/gms, '')
  return [...prose.matchAll(/`([^`\n]+)`/g)].map(([, span]) => span)
}

function links(text: string): string[] {
  return [...text.matchAll(/\]\(([^)\s]+)\)/g)].map(([, target]) => target)
}

function anchors(text: string): string[] {
  return [...text.matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  )
}

/** Bold text that Markdown shows with its asterisks: punctuation inside of one, and a letter outside. */
function brokenBold(text: string): string[] {
  const prose = text.replace(/^```.*?^```/gms, '')
  return [...prose.matchAll(/(.?)\*\*([^*\n]+)\*\*(.?)/gu)]
    .filter(([, before, inside, after]) =>
      /\p{L}<[\p{P}\p{S}]|[\p{P}\p{S}]>\p{L}/u.test(`${before}<${inside}>${after}`),
    )
    .map(([shown]) => shown)
}

/** Finds the pages in a folder and below it, except for installed and generated files. */
function pagesIn(folder: string): string[] {
  return readdirSync(join(root, folder)).flatMap((name) => {
    const path = `${folder}/${name}`
    if (name.endsWith('.md')) return [path]
    if (/\.|^(node_modules|dist)$/.test(name)) return []
    return statSync(join(root, path)).isDirectory() ? pagesIn(path) : []
  })
}

const besideCode = ['bench', 'deploy', 'examples', 'interop', 'test'].flatMap(pagesIn)

describe.each([...new Set([...documents, ...besideCode])])('The page %s', (document) => {
  const text = read(document)

  it('has no links to missing files', () => {
    const broken = links(text)
      .filter((target) => !/^https?:/.test(target))
      .map((target) => target.split('#')[0])
      .filter((target) => !existsSync(join(root, dirname(document), target)))
    expect(broken).toEqual([])
  })

  it('links to headings that exist', () => {
    const broken = links(text).filter((link) => {
      const [file, anchor] = link.split('#')
      if (anchor === undefined || /^https?:/.test(file)) return false
      return !anchors(file === '' ? text : read(join(dirname(document), file))).includes(anchor)
    })
    expect(broken).toEqual([])
  })
})

describe.each(documents)('The document %s', (document) => {
  const text = read(document)

  it('has no broken bold markup', () => {
    expect(brokenBold(text)).toEqual([])
  })

  it('names files and folders that exist', () => {
    const named = spans(text).filter((span) =>
      /^(packages|deploy|docs|examples|interop|bench|scripts|test)\/[\w./-]*$/.test(span),
    )
    expect(named.filter((path) => !existsSync(join(root, path)))).toEqual([])
  })

  it('names npm scripts that exist', () => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> }
    const named = [...text.matchAll(/`npm run ([\w:-]+)/g)].map(([, name]) => name)
    expect(named.filter((name) => !(name in scripts))).toEqual([])
  })

  it('names commands of the agent that exist', () => {
    const named = [...text.matchAll(/(?:`|npx )hearsay ([a-z]+)/g)].map(([, name]) => name)
    const exist = new Set(commands.map(({ name }) => name.split(' ')[0]))
    expect(named.filter((name) => !exist.has(name))).toEqual([])
  })

  it('does not install our packages by name before they are published', () => {
    const commands = text.match(/\bnpm (?:install|i|exec|create) [^\n`&;|]+/g) ?? []
    const byName = /\s(?:hearsay|@hearsay\/\w+)(?:@\S+)?(?=['"\s]|$)/
    expect(commands.filter((command) => byName.test(command))).toEqual([])
  })

  it('names metrics that exist', () => {
    const named = read('packages/memberlist/src/metrics.ts').replaceAll('.', '_')
    const missing = spans(text)
      .filter((span) => /^(hearsay|memberlist)_\w+$/.test(span))
      .map((span) => span.replace(/^(memberlist_\w+)_(sum|count)$/, '$1'))
      .filter((span) => !sourceWords.has(span) && !named.includes(`'${span}'`))
    expect(missing).toEqual([])
  })

  it('names settings and error codes that exist', () => {
    const name = /^(ERR_\w+|[a-z]\w*(IntervalMs|TimeoutMs|Multiplier|ThresholdMs|ReclaimMs))$/
    expect(spans(text).filter((span) => name.test(span) && !sourceWords.has(span))).toEqual([])
  })
})

describe.each(['docs/architecture.md', 'packages/toolkit/src/README.md'])('%s', (document) => {
  it('names source files that exist where it shortens their paths', () => {
    const files = sourceFiles.map((file) => `/${file.replaceAll('\\', '/')}`)
    const named = spans(read(document)).filter((span) => /^(?!packages\/).*\.ts$/.test(span))
    expect(named.filter((name) => !files.some((file) => file.endsWith(`/${name}`)))).toEqual([])
  })
})

describe('A limit quoted in a document', () => {
  it.each(documents)('matches the code in %s (npm run docs)', (path) => {
    const document = read(path)
    expect(document).toBe(withBounds(document))
    expect(halfSourced(document)).toEqual([])
  })

  it("is updated from the code, and the update fails if the limit's name or unit is unknown", () => {
    expect(() => withBounds('at most 7<!--kv.nothing-->')).toThrow('kv.nothing')
    expect(() => withBounds('at most 7 apples<!--kv.valueBytes-->')).toThrow('apples')
    expect(withBounds('up to 7 KiB<!--kv.valueBytes--> each')).toBe(
      'up to 16,384 KiB<!--kv.valueBytes--> each',
    )
  })
})

it('the type Settings has the current text and default of each setting (npm run docs)', () => {
  expect(readFileSync(settingsTypeFile, 'utf8')).toBe(settingsType())
})

describe.each(tuningDocuments)('The document %s', (path, language) => {
  it('has an up-to-date table of settings (npm run docs)', () => {
    const document = read(path)
    expect(document).toBe(withSettingsTable(document, language))
  })
})
