import { defineConfig } from 'vitepress'
import { linksBetweenDocuments } from './links.mjs'
import { addressOf, inChinese, isTranslated, notPages, placeOf } from './pages.mjs'
import { chineseSidebar, englishSidebar } from './sidebar.mjs'
import { simulation } from './simulation.mjs'

/** Three that know each other. */
const mark = `data:image/svg+xml,${encodeURIComponent(
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32" fill="#0d9488" stroke="#0d9488">' +
    '<path d="M16 7 6 24h20z" fill="none" stroke-width="2"/>' +
    '<circle cx="16" cy="7" r="5"/><circle cx="6" cy="24" r="5"/><circle cx="26" cy="24" r="5"/></svg>',
)}`

const searchInChinese = {
  button: { buttonText: '搜索', buttonAriaLabel: '搜索' },
  modal: {
    noResultsText: '没有找到',
    resetButtonTitle: '清除',
    backButtonTitle: '关闭',
    displayDetails: '显示详情',
    footer: { selectText: '打开', navigateText: '移动', closeText: '关闭' },
  },
}

export default defineConfig({
  title: 'hearsay',
  description: 'Your Node processes know each other. No Redis, no broker.',
  srcDir: '..',
  outDir: 'dist',
  cacheDir: '.cache',
  srcExclude: notPages,
  rewrites: addressOf,
  // For a site that is not at the root of its host, such as SITE_BASE=/hearsay/.
  base: process.env['SITE_BASE'] ?? '/',
  head: [['link', { rel: 'icon', href: mark }]],
  markdown: {
    config: (markdown) => markdown.use(linksBetweenDocuments).use(highlightOnce),
    theme: { light: 'github-light-default', dark: 'github-dark-default' },
    anchor: { slugify: placeOf },
  },
  transformPageData({ frontmatter, filePath }) {
    frontmatter.isTranslated = isTranslated(filePath)
  },
  themeConfig: {
    // Until the page knows better: see `theme/index.js`.
    i18nRouting: false,
    logo: mark,
    search: {
      provider: 'local',
      options: {
        // Chinese has no spaces between its words, so each character is one.
        miniSearch: {
          options: {
            tokenize: (text) => text.match(/\p{Script=Han}|[^\s\p{P}\p{Script=Han}]+/gu) ?? [],
          },
        },
        locales: { zh: { translations: searchInChinese } },
      },
    },
    outline: [2, 3],
  },
  locales: {
    root: {
      label: 'English',
      lang: 'en',
      themeConfig: {
        nav: [
          { text: 'Library', link: '/packages/memberlist' },
          { text: 'Store', link: '/operations/keys-and-values' },
          {
            text: 'Toolkit',
            link: '/guides/start',
            activeMatch: '^/guides/(?!migration-from-go|hooks|own-state|hash-ring)',
          },
          { text: 'Operations', link: '/operations/agent' },
          { text: 'Reference', link: '/reference/options', activeMatch: '^/reference/' },
        ],
        sidebar: englishSidebar(),
        footer: {
          message: 'Apache-2.0. Not made or endorsed by HashiCorp; memberlist is theirs.',
        },
      },
    },
    zh: {
      label: '简体中文',
      lang: 'zh-CN',
      description: '让你的 Node 进程彼此相识。不需要 Redis，也不需要消息中间件。',
      themeConfig: {
        nav: [
          { text: '成员管理库', link: '/zh/packages/memberlist' },
          { text: '存储', link: '/zh/operations/keys-and-values' },
          {
            text: '工具包',
            link: '/zh/guides/start',
            activeMatch: '^/zh/guides/(?!migration-from-go|hooks|own-state|hash-ring)',
          },
          { text: '运维', link: `/${addressOf(inChinese('docs/operations/agent.md'))}` },
          { text: '参考', link: '/zh/reference/options' },
        ],
        sidebar: chineseSidebar(),
        footer: {
          message: 'Apache-2.0。memberlist 是 HashiCorp 的项目；本项目并非由其开发，也未获其背书。',
        },
        outline: { label: '本页内容', level: [2, 3] },
        docFooter: { prev: '上一页', next: '下一页' },
        darkModeSwitchLabel: '外观',
        lightModeSwitchTitle: '切换到浅色',
        darkModeSwitchTitle: '切换到深色',
        sidebarMenuLabel: '目录',
        returnToTopLabel: '回到顶部',
        langMenuLabel: '语言',
      },
    },
  },
  vite: { plugins: [simulation(), vueForPages(), unbundledTheme()] },
})

/** VitePress renders each page again for the search index, and a translation repeats its code. */
function highlightOnce({ options }) {
  const { highlight } = options
  const results = new Map()
  options.highlight = (...given) => {
    const key = JSON.stringify(given)
    if (!results.has(key)) results.set(key, highlight(...given))
    return results.get(key)
  }
}

/**
 * The development server would bundle VitePress's dependencies ahead of time, but looks for them in
 * the repository's root. They are ES modules, so it can serve them as they are.
 */
function unbundledTheme() {
  return {
    name: 'unbundled-theme',
    enforce: 'post',
    config({ optimizeDeps }) {
      optimizeDeps.include = optimizeDeps.include.filter((name) => !name.startsWith('vitepress >'))
      // The repository's HTML files are not part of the site.
      optimizeDeps.entries = []
    },
  }
}

/**
 * The documents are not below this folder, and so Vite does not find Vue for them. What it builds for
 * the server runs in this folder, where Node does.
 */
function vueForPages() {
  return {
    name: 'vue-for-pages',
    enforce: 'pre',
    resolveId(source, _importer, { ssr }) {
      return ssr && /^vue(?:\/|$)/.test(source) ? { id: source, external: true } : undefined
    },
  }
}
