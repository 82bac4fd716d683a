import type { Ratio } from './results.ts'

const WIDTH = 640
const LEFT = 230
const RIGHT = 50
const TOP = 56
const ROW = 30
const STYLE = `svg{--ground:#fff;--ink:#1f2328;--faint:#59636e;--faster:#0067a6;--slower:#b8480b;font:13px system-ui,sans-serif}
@media(prefers-color-scheme:dark){svg{--ground:#0d1117;--ink:#e6edf3;--faint:#9aa4af;--faster:#5cb3ec;--slower:#f08a4b}}
.ground{fill:var(--ground)}text{fill:var(--ink)}.faster{fill:var(--faster)}.slower{fill:var(--slower)}
line{stroke:var(--faint);stroke-dasharray:5 4}.value{paint-order:stroke;stroke:var(--ground);stroke-width:4}`

/** An SVG with one bar for each ratio, and a line at 1. */
export function barChart(title: string, ratios: readonly Ratio[]): string {
  const height = TOP + ROW * ratios.length + 12
  const most = Math.max(1, ...ratios.map(({ value }) => value))
  const x = (value: number): number => Math.round(LEFT + ((WIDTH - LEFT - RIGHT) * value) / most)
  const bars = ratios.map(({ value }, index) => {
    const kind = value < 1 ? 'slower' : 'faster'
    return `<rect class="${kind}" x="${LEFT}" y="${TOP + ROW * index}" width="${x(value) - LEFT}" height="20"/>`
  })
  const labels = ratios.map(({ name, value }, index) => {
    const y = TOP + ROW * index + 15
    return (
      `<text x="${LEFT - 10}" y="${y}" text-anchor="end">${escaped(name)}</text>` +
      `<text class="value" x="${x(value) + 6}" y="${y}">${value.toFixed(2)}</text>`
    )
  })
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" height="${height}" role="img">`,
    `<title>${escaped(title)}</title><style>${STYLE}</style>`,
    `<rect class="ground" width="${WIDTH}" height="${height}"/>`,
    `<text x="12" y="22" font-weight="600">${escaped(title)}</text>`,
    ...bars,
    `<line x1="${x(1)}" x2="${x(1)}" y1="${TOP - 8}" y2="${height - 12}"/>`,
    `<text x="${x(1)}" y="${TOP - 13}" text-anchor="middle">equal</text>`,
    ...labels,
    '</svg>\n',
  ].join('\n')
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
}
