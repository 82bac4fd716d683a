// This is JavaScript because an install from a git URL builds below node_modules, where Node strips
// no types.
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'

const PACKAGE_FOLDER = /^.*node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/

/**
 * The licences and notices of the npm packages that these modules belong to.
 * @param checkout the repository, whose own modules need no notice even if it is below node_modules
 * @throws if a package has no licence text, since it may then not be passed on
 */
export function licensesOf(moduleIds, checkout) {
  const installed = moduleIds.filter((id) => PACKAGE_FOLDER.test(relative(checkout, id)))
  const folders = new Set(installed.flatMap((id) => PACKAGE_FOLDER.exec(id) ?? []))
  return [...new Set(Array.from(folders, noticeOf))].sort().join('\n')
}

function noticeOf(folder) {
  const read = (file) => readFileSync(join(folder, file), 'utf8')
  const named = (pattern) => readdirSync(folder).filter((file) => pattern.test(file))
  const { name, version, license = 'see below' } = JSON.parse(read('package.json'))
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
