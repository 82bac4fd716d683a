import { effect, signal } from '@preact/signals'
import { type Language, languageOf } from '../i18n/language.ts'

export const themes = ['system', 'light', 'dark'] as const
export type Theme = (typeof themes)[number]

/** The user's preferences, which are saved in the browser's local storage. */
export const theme = signal<Theme>(themes.find((each) => each === read('theme')) ?? 'system')
export const language = signal<Language>(languageOf([read('language'), ...navigator.languages]))
/**
 * Whether single-key shortcuts are enabled. People who use speech input may want to turn them off.
 */
export const singleKeys = signal(read('keys') !== 'off')

/** Applies the user's preferences to the page, now and whenever they change. */
export function applyPreferences(): void {
  effect(() => {
    document.documentElement.dataset['theme'] = theme.value
    write('theme', theme.value)
  })
  effect(() => {
    document.documentElement.lang = language.value === 'zh' ? 'zh-CN' : 'en'
  })
  effect(() => write('keys', singleKeys.value ? 'on' : 'off'))
}

/**
 * Sets and saves the language. Only an explicit choice is saved, since the browser's language may
 * change.
 */
export function chooseLanguage(chosen: Language): void {
  language.value = chosen
  write('language', chosen)
}

function read(name: string): string | undefined {
  try {
    return localStorage.getItem(`hearsay.${name}`) ?? undefined
  } catch {
    return undefined
  }
}

function write(name: string, value: string): void {
  try {
    localStorage.setItem(`hearsay.${name}`, value)
  } catch {
    // Without storage, the next visit starts with the defaults.
  }
}
