import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

interface Manifest {
  readonly name: string
  readonly version: string
  readonly license?: string
}

const PACKAGE_FOLDER = /^.*node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/

/**
 * The licences and notices of the npm packages that these modules belong to.
 * @throws if a package has no licence text, since it may then not be passed on
 */
export function licensesOf(moduleIds: readonly string[]): string {
  const folders = new Set(moduleIds.flatMap((id) => PACKAGE_FOLDER.exec(id) ?? []))
  return [...new Set(Array.from(folders, noticeOf))].sort().join('\n')
}

function noticeOf(folder: string): string {
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8')
  const named = (pattern: RegExp): string[] =>
    readdirSync(folder).filter((file) => pattern.test(file))
  const { name, version, license = 'see below' } = JSON.parse(read('package.json')) as Manifest
  const own = named(/^(licen[cs]e|copying)/i).map(read)
  // Some packages have their licence only as the last section of their README.
  const inReadme = named(/^readme/i).flatMap(
    (file) => /^#+ licen[cs]e\b.*/ims.exec(read(file)) ?? [],
  )
  const texts = own.length > 0 ? own : inReadme
  if (texts.length === 0) throw new Error(`The package ${name} has no licence text in ${folder}.`)
  const notices = named(/^notice/i).map(read)
  return `# ${name} ${version} (${license})\n\n${[...texts, ...notices].join('\n').trim()}\n`
}
