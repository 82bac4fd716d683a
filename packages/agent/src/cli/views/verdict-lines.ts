import type { VerdictJson, ViewJson } from '../../contract/diagnosis-schemas.ts'
import { ageText } from '../../output/age.ts'
import type { Paint } from '../../output/color.ts'
import { fit, printable } from '../../output/printable.ts'

type Finding = VerdictJson & { readonly isNotice?: true }

/**
 * Returns the view's verdicts (diagnosed faults) and notices (minor findings) as one list, with the
 * verdicts first.
 */
export function findingsOf({ verdicts, notices = [] }: ViewJson): Finding[] {
  return [...verdicts, ...notices.map((notice) => ({ ...notice, isNotice: true as const }))]
}

export function verdictLines(verdict: Finding, now: number, paint: Paint): string[] {
  const { steps, why } = verdict
  const numbered = steps.flatMap(({ command, text }, index) => [
    `  ${index + 1}. ${printable(text)}`,
    ...(command === undefined ? [] : [`     ${paint('cyan', `$ ${printable(command)}`)}`]),
  ])
  return [headline(verdict, now, paint), `  ${printable(why)}`, ...numbered]
}

function headline(verdict: Finding, now: number, paint: Paint): string {
  const { agree, of, since, text } = verdict
  const agreed = of > 1 ? `, ${agree} of ${of} say so` : ''
  const spread = since === undefined ? '' : ` (for ${ageText(now - Date.parse(since))}${agreed})`
  const [hue, mark] = verdict.isNotice ? (['yellow', '!'] as const) : (['red', '✗'] as const)
  return `${paint(hue, `${mark} ${printable(text)}`)}${paint('dim', spread)}`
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
  if (first === undefined) return [paint('bold', fit(noVerdictLine(view), width))]
  const [, why = '', ...steps] = verdictLines(first, now, (_hue, text) => text)
  return [
    ...findings.map((verdict) => headline(verdict, now, paint)),
    '',
    ...[why, ...steps].map((line) => fit(line, width)),
  ]
}
