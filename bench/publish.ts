// Writes the latest results of one benchmark into the manual, its chart and both READMEs.
//   npm run bench -- --publish            measures first
//   npm run bench -- locks --publish      measures only this, and keeps the other figures
import { readFileSync, writeFileSync } from 'node:fs'
import { barChart } from './publish/chart.ts'
import { headlineTable } from './publish/headline.ts'
import { markdownTable, type Results, ratiosOf, readResults } from './publish/results.ts'

const at = (path: string): URL => new URL(`../${path}`, import.meta.url)
const SECTION = /(?<=<!-- figures: ([a-z.-]+) -->\n)[\s\S]*?(?=<!-- end -->)/g

/** Replaces each marked section for which there is new text. */
function rewrite(path: string, textOf: (name: string, former: string) => string | undefined): void {
  const page = readFileSync(at(path), 'utf8').replace(SECTION, (former, name: string) => {
    const text = textOf(name, former)
    return text === undefined ? former : `\n${text}\n\n`
  })
  writeFileSync(at(path), page)
}

function section(results: Results): string {
  const { tables, settings } = results
  const method = Object.entries({ ...settings, machine: hardware(results) }).map(([name, text]) => {
    return `- ${name[0].toUpperCase()}${name.slice(1)}: ${text.replace(/\.?$/, '.')}`
  })
  return [...tables.map(markdownTable), method.join('\n')].join('\n\n')
}

function hardware({ processor, cores, memoryGiB, system, node }: Results): string {
  const linux = /^\d+\.\d+/.exec(system)?.[0] ?? system
  return `${processor}, ${cores} cores, ${memoryGiB} GiB, Linux ${linux}, Node ${node.slice(1)}.`
}

const [benchmark] = process.argv.slice(2)
const results = readResults(benchmark)
const sections = new Map([[benchmark, section(results)]])
if (benchmark === 'throughput') {
  const chart = barChart('Throughput, times that of the fastest broker', ratiosOf(results))
  writeFileSync(at('docs/images/throughput.svg'), chart)
}
rewrite('docs/benchmarks.md', (name) => sections.get(name))
rewrite('bench/costs.md', (name) => sections.get(name))
rewrite('README.md', (_name, former) => headlineTable('en', former, benchmark, results))
rewrite('README.zh-CN.md', (_name, former) => headlineTable('zh', former, benchmark, results))
console.log(`Published the figures of ${benchmark}.`)
