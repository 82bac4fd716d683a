// Writes the API reference with TypeDoc: one page for each entry point that users may import.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  Application,
  type DeclarationReflection,
  normalizePath,
  PageEvent,
  type ProjectReflection,
  ReflectionGroup,
  ReflectionKind,
  type TypeDocOptions,
} from 'typedoc'
import type { PluginOptions } from 'typedoc-plugin-markdown'
import { gapsInOptions } from './option-texts.ts'

const root = join(import.meta.dirname, '../..')

export const apiFolder = join(root, 'docs/api')

interface Manifest {
  readonly name: string
  readonly exports: Readonly<Record<string, unknown>>
}

/** The source files of a package's public entry points, with the names by which users import them. */
function entryPointsOf(folder: string): [file: string, name: string][] {
  const manifest = readFileSync(join(root, 'packages', folder, 'package.json'), 'utf8')
  const { name, exports } = JSON.parse(manifest) as Manifest
  return Object.entries(exports).flatMap(([path, target]) => {
    const file = /"\.\/dist\/([\w./-]+?)\.cjs"/.exec(JSON.stringify(target))?.[1]
    if (file === undefined || /\/(engine|internal|links|wire)$/.test(path)) return []
    return [
      [normalizePath(join(root, 'packages', folder, 'src', `${file}.ts`)), name + path.slice(1)],
    ]
  })
}

/** What a page begins with, where the alphabet would put something else first. */
const mainExports: Readonly<Record<string, readonly string[] | undefined>> = {
  '@hearsay/memberlist': ['Memberlist'],
  '@hearsay/memberlist/transport': ['openTcpTransport', 'openTlsTransport'],
  '@hearsay/kv': ['openNativeStore', 'KvStore'],
  '@hearsay/serf': ['Serf'],
  '@hearsay/simulator': ['simulate'],
  hearsay: ['joinCluster', 'Cluster'],
  'hearsay/mongodb': ['mongodb'],
  'hearsay/mysql': ['mysql'],
  'hearsay/nestjs': ['HearsayModule'],
  'hearsay/postgres': ['postgres'],
}

function putMainExportsFirst(page: DeclarationReflection): void {
  const main = new ReflectionGroup('Start here', page)
  main.children = (mainExports[page.name] ?? []).map((name) => {
    const found = page.children?.find((each) => each.name === name)
    if (found === undefined) throw new Error(`${page.name} does not export ${name}.`)
    return found
  })
  const others = page.groups ?? []
  for (const group of others) {
    group.children = group.children.filter((each) => !main.children.includes(each))
  }
  page.groups = [main, ...others].filter(({ children }) => children.length > 0)
}

/** TypeDoc calls a destructured parameter `__namedParameters`. Ours are named after their type. */
function nameDestructuredParameters(project: ProjectReflection): void {
  for (const each of project.getReflectionsByKind(ReflectionKind.Parameter)) {
    if (each.name !== '__namedParameters' || !each.isParameter()) continue
    const type = each.type?.type === 'reference' ? each.type.name : 'Options'
    each.name = (/[A-Z][a-z]+$/.exec(type)?.[0] ?? 'options').toLowerCase()
  }
}

const markdown: PluginOptions = {
  entryFileName: 'index',
  flattenOutputFiles: true,
  hidePageHeader: true,
  hideBreadcrumbs: true,
  useCodeBlocks: true,
  expandObjects: true,
  expandParameters: true,
  sanitizeComments: true,
  parametersFormat: 'table',
  interfacePropertiesFormat: 'table',
  classPropertiesFormat: 'table',
  typeAliasPropertiesFormat: 'table',
  typeDeclarationFormat: 'table',
  propertyMembersFormat: 'table',
  tableColumnSettings: { hideInherited: true, hideModifiers: true, hideOverrides: true },
}

/** The plugin sometimes numbers the anchor of a heading that the page has only once. */
function withPlainAnchors(page: string): string {
  const headings = Array.from(page.matchAll(/^#+ (\w+)/gm), ([, name]) => name.toLowerCase())
  return page.replace(/\]\(#(\w+)-\d+\)/g, (link, name: string) =>
    headings.filter((each) => each === name).length === 1 ? `](#${name})` : link,
  )
}

export async function writeApiReference(out: string = apiFolder): Promise<void> {
  const names = new Map(['memberlist', 'kv', 'serf', 'toolkit', 'simulator'].flatMap(entryPointsOf))
  const options: TypeDocOptions = {
    name: 'API reference',
    entryPoints: [...names.keys()],
    tsconfig: join(root, 'scripts/docs/api-reference.tsconfig.json'),
    plugin: ['typedoc-plugin-markdown'],
    router: 'module',
    out,
    readme: 'none',
    excludeInternal: true,
    excludeExternals: true,
    excludeProtected: true,
    // Line numbers and commits would change the pages with every edit.
    disableSources: true,
    skipErrorChecking: true,
    validation: { notExported: false },
    groupOrder: ['Functions', 'Classes', 'Variables', 'Interfaces', '*'],
    sortEntryPoints: false,
    logLevel: 'Warn',
  }
  const app = await Application.bootstrapWithPlugins({ ...options, ...markdown })
  app.renderer.on(PageEvent.END, (page) => {
    page.contents = withPlainAnchors(page.contents ?? '')
  })
  const entryPoints = app.getEntryPoints() ?? []
  for (const each of entryPoints) each.displayName = names.get(each.sourceFile.fileName) ?? ''
  const project = app.converter.convert(entryPoints)
  for (const page of project.children ?? []) putMainExportsFirst(page)
  nameDestructuredParameters(project)
  await app.generateOutputs(project)
  if (app.logger.hasErrors()) throw new Error('TypeDoc could not write the API reference.')
  const gaps = gapsInOptions(project)
  if (gaps.length > 0) throw new Error(`The API reference is incomplete:\n${gaps.join('\n')}`)
}

if (import.meta.main) await writeApiReference(process.argv[2])
