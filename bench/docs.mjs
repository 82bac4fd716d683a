// Puts the last figures of every benchmark into docs/benchmarks.md.
//   npm run bench && node bench/docs.mjs
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const at = (path) => fileURLToPath(new URL(`../${path}`, import.meta.url))
const page = at('docs/benchmarks.md')

/** Tables are Markdown already. Indented lines become list items, and the title is the page's own. */
const markdown = (printed) =>
  printed
    .replace(/^.*\n+/, '')
    .replaceAll(',\n  ', ', ')
    .replace(/^ {2}( *)/gm, '$1- ')

const text = readFileSync(page, 'utf8').replace(
  /(<!-- figures: ([a-z.-]+) -->\n)[\s\S]*?(<!-- end -->)/g,
  (whole, start, name, end) => {
    const figures = at(`.cache/bench/${name}.json`)
    if (!existsSync(figures)) return whole
    return `${start}\n${markdown(JSON.parse(readFileSync(figures, 'utf8')).text)}\n\n${end}`
  },
)
writeFileSync(page, text)
