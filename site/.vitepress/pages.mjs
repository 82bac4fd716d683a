import { existsSync } from 'node:fs'
import { posix } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root = fileURLToPath(new URL('../../', import.meta.url))

/** What is no page: documents of tests and tools, and the READMEs, whose place is the first page. */
export const notPages = [
  ...['README*.md', '.*/**', '**/node_modules/**', '**/dist/**', '**/test/**', '**/fixtures/**'],
  ...['bench/**', 'deploy/**', 'interop/**', 'scripts/**', 'site/*.md'],
  ...['packages/*/*/**', 'examples/*.md', 'examples/!(production)/**'],
]

/** Where on the site a document of the repository is. */
export function addressOf(document) {
  return document
    .replace(/^(?:docs|site)\//, '')
    .replace(/^((?:packages|examples)\/[^/]+)\/README\.md$/, '$1.md')
    .replace(/^((?:packages|examples)\/[^/]+)\/README\.zh-CN\.md$/, 'zh/$1.md')
    .replace(/^[A-Z]+\.md$/, (name) => `project/${name.toLowerCase()}`)
    .replace(/\/README\.md$/, '/index.md')
}

/**
 * Where a link of a document leads on the site; undefined where the site has no page for it. In the
 * repository the same link leads to the file.
 */
export function resolveLink(document, link) {
  const [target, anchor] = link.split('#')
  const hash = anchor === undefined ? '' : `#${anchor}`
  const file = target === '' ? document : posix.join(posix.dirname(document), target)
  const home = { 'README.md': '/', 'README.zh-CN.md': '/zh/' }[file]
  // The first page has no places of the README. Who is sent to one wants to install it.
  if (home !== undefined) return hash === '' ? home : `${home}guides/start.md`
  const isPage =
    /^(?:docs\/.*|site\/reference\/[^/]+|(?:packages\/[^/]+|examples\/production)\/README(?:\.zh-CN)?|[A-Z]+)\.md$/.test(
      file,
    ) && existsSync(root + file)
  return isPage ? `/${addressOf(file).replace(/(?:^|(?<=\/))index\.md$/, '')}${hash}` : undefined
}

/** The Chinese version of a document, or the document itself while there is none. */
export function inChinese(document) {
  const translation = document
    .replace(/^docs\/(?!zh\/)/, 'docs/zh/')
    .replace(/^((?:packages|examples)\/[^/]+\/README)\.md$/, '$1.zh-CN.md')
  return existsSync(root + translation) ? translation : document
}

/** Whether a document is there in English and in Chinese. */
export function isTranslated(document) {
  return addressOf(document).startsWith('zh/') || inChinese(document) !== document
}

/** How a repository host names the place of a heading, so that a link to it holds here and there. */
export function placeOf(heading) {
  const letters = heading
    .trim()
    .toLowerCase()
    .replace(/[^\p{L}\p{M}\p{N}\p{Pc}\- ]/gu, '')
  return letters.replaceAll(' ', '-')
}
