import { ageText, durationText } from '@hearsay/input/duration'
import { language } from '../state/preferences.ts'

const units = {
  en: ['d', 'h', 'min', 's'],
  zh: ['天', '小时', '分', '秒'],
} as const

/** A time span in the user's language: 3 min 20 s, 3 分 20 秒. */
export function spanText(ms: number): string {
  return ageText(ms, units[language.value])
}

/** Like `spanText`, but with milliseconds below a second. */
export function lengthText(ms: number): string {
  return ms < 1_000 ? durationText(ms) : spanText(ms)
}
