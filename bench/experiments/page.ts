import type { Evidence, Experiment } from './experiment.ts'

/** The section of the evidence page about an experiment, from its last run. */
export function evidenceMarkdown(
  experiment: Experiment,
  evidence: Evidence,
  isFull: boolean,
): string {
  const { name } = experiment
  const { headings, rows, charts, size } = evidence
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [
    line(headings),
    line(headings.map(() => '---')),
    ...rows.map(line),
    '',
    ...charts.flatMap(({ name: file, chart }) => [`![${chart.title}](images/${file}.svg)`, '']),
    `\`npm run evidence -- ${name}${isFull ? ' --full' : ''}\`: ${size}.`,
  ].join('\n')
}

export function withEvidence(page: string, name: string, text: string): string {
  const pattern = new RegExp(`(<!-- evidence: ${name} -->\\n)[\\s\\S]*?(<!-- end -->)`)
  return page.replace(pattern, (_, start: string, end: string) => `${start}\n${text}\n\n${end}`)
}
