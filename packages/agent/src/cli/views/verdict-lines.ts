import { ageText } from '@hearsay/input/duration'
import type { VerdictJson, ViewJson } from '../../contract/diagnosis-schemas.ts'
import type { Paint } from '../../output/color.ts'
import { printable, textWidth, wrapped } from '../../output/printable.ts'

type Finding = VerdictJson & { readonly isNotice?: true }

/**
 * Returns the view's verdicts (diagnosed faults) and notices (minor findings) as one list, with the
 * verdicts first.
 */
export function findingsOf({ verdicts, notices = [] }: ViewJson): Finding[] {
  return [...verdicts, ...notices.map((notice) => ({ ...notice, isNotice: true as const }))]
}

export function verdictLines(verdict: Finding, now: number, paint: Paint): string[] {
  const width = Number.POSITIVE_INFINITY
  return [...headline(verdict, now, paint, width), ...adviceLines(verdict, paint, width)]
}

/** Renders the explanation and the steps. A command stays on one line, so that it can be copied. */
function adviceLines({ steps, why }: Finding, paint: Paint, width: number): string[] {
  const numbered = steps.flatMap(({ command, text }, index) => [
    ...paragraph(`  ${index + 1}. `, text, width),
    ...(command === undefined ? [] : [`     ${paint('cyan', `$ ${printable(command)}`)}`]),
  ])
  return [...paragraph('  ', why, width), ...numbered]
}

function paragraph(prefix: string, text: string, width: number): string[] {
  return wrapped(printable(text), width - prefix.length).map(
    (line, index) => (index === 0 ? prefix : ' '.repeat(prefix.length)) + line,
  )
}

function headline(verdict: Finding, now: number, paint: Paint, width: number): string[] {
  const { agree, of, since, text } = verdict
  const agreed = of > 1 ? `, ${agree} of ${of} say so` : ''
  const spread = since === undefined ? '' : ` (for ${ageText(now - Date.parse(since))}${agreed})`
  const [hue, mark] = verdict.isNotice ? (['yellow', '!'] as const) : (['red', '✗'] as const)
  const lines = paragraph(`${mark} `, text, width)
  if (spread !== '' && textWidth(`${lines.at(-1)}${spread}`) > width) lines.push(' ')
  return lines.map(
    (line, index) => paint(hue, line) + (index === lines.length - 1 ? paint('dim', spread) : ''),
  )
}

export function noVerdictLine({ members, notices = [], sees }: ViewJson): string {
  const observers = Object.keys(sees)
  // A member can be in doubt without being diagnosed as faulty, for example while only a minority
  // considers it failed. List such members as suspected.
  const suspects = members.filter((name) =>
    observers.some((observer) => /suspect|failed/.test(sees[observer]?.[name]?.state ?? '')),
  )
  if (suspects.length > 0) {
    return `Suspected: ${printable(suspects.join(', '))}. Nothing to do yet: most suspicions end within seconds.`
  }
  if (members.length === 1) {
    return notices.length > 0
      ? 'This member is alone.'
      : 'This member is alone, and nothing is wrong.'
  }
  const silent = members.length - observers.length
  const others = silent === 0 ? '' : ` ${silent} of them sent no diagnostic report.`
  return `All ${members.length} members are heard.${others}`
}

/**
 * Returns a short summary: the headline of every finding, but the explanation and steps of only the
 * first.
 */
export function briefLines(view: ViewJson, now: number, paint: Paint, width: number): string[] {
  const findings = findingsOf(view)
  const [first] = findings
  if (first === undefined)
    return wrapped(noVerdictLine(view), width).map((line) => paint('bold', line))
  return [
    ...findings.flatMap((verdict) => headline(verdict, now, paint, width)),
    '',
    ...adviceLines(first, paint, width),
  ]
}
