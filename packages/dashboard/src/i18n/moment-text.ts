import { formatMoment } from '../logic/format.ts'
import { language } from '../state/preferences.ts'

/** Formats a point in time in the user's language. */
export function momentText(time: string | number, withMs = false): string {
  return formatMoment(time, language.value, withMs)
}
