// Draws terminals as a picture that plays what was written in them, in its own time.

const COLUMN_PX = 6.61
const ROW_PX = 16
const GAP_PX = 10

const escaped = (text) => text.replace(/[&<>]/g, (mark) => `&#${mark.charCodeAt(0)};`)

/**
 * @param {string} title what is to be seen, for those who do not see it
 * @param {{ name: string, rows: { atMs: number, text: string }[] }[]} terminals side by side
 * @param {{ columns: number, rows: number, marked: RegExp }} options `marked`: rows that stand out
 */
export function terminalPicture(title, terminals, { columns, rows, marked }) {
  const paneWidth = Math.ceil(columns * COLUMN_PX) + 22
  const width = terminals.length * (paneWidth + GAP_PX) - GAP_PX
  const height = rows * ROW_PX + 46
  const kind = (text) => (text.startsWith('$') ? 'command' : marked.test(text) ? 'marked' : 'text')
  const panes = terminals.map((terminal, index) => {
    const shown = terminal.rows.slice(0, rows).map(
      // A row is hidden until it was written, and then stays: without animation all are there.
      ({ atMs, text }, row) =>
        `<text class="${kind(text)}" x="12" y="${44 + row * ROW_PX}" xml:space="preserve" ` +
        `style="animation-duration:${(atMs / 1_000).toFixed(2)}s">${escaped(text)}</text>`,
    )
    return `<g transform="translate(${index * (paneWidth + GAP_PX)})">
<rect width="${paneWidth}" height="${height}" rx="8"/>
<text class="title" x="12" y="20">${escaped(terminal.name)}</text>
${shown.join('\n')}
</g>`
  })
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" role="img">
<title>${escaped(title)}</title>
<style>
text { font: ${COLUMN_PX / 0.601}px ui-monospace, Menlo, Consolas, "DejaVu Sans Mono", monospace; fill: #d7dce2 }
g text:not(.title) { animation: hidden linear }
rect { fill: #1b1f24 }
.title { fill: #8b949e }
.command { fill: #79c0ff }
.marked { fill: #7ee787 }
@keyframes hidden { from, to { opacity: 0 } }
@media (prefers-reduced-motion: reduce) { g text:not(.title) { animation: none } }
</style>
${panes.join('\n')}
</svg>
`
}
