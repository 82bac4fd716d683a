import { effect, signal } from '@preact/signals'
import { type Language, languageOf, languages } from '../i18n/language.ts'

export const themes = ['system', 'light', 'dark'] as const
export type Theme = (typeof themes)[number]

const names = ['theme', 'language', 'keys'] as const
type Name = (typeof names)[number]

/** The user's preferences, which are saved in the browser's local storage. */
export const theme = signal<Theme>(themes.find((each) => each === read('theme')) ?? 'system')
export const language = signal<Language>(languageOf([read('language'), ...navigator.languages]))
/**
 * Whether single-key shortcuts are enabled. People who use speech input may want to turn them off.
 */
export const singleKeys = signal(read('keys') !== 'off')

/** Applies the user's preferences to the page, now and whenever they change. */
export function applyPreferences(): void {
  adoptPassed()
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

/** Takes over the preferences that another agent's page has passed, and removes them from the address. */
function adoptPassed(): void {
  const [, query, route] = /^#([^/]*)(.*)/.exec(location.hash) ?? []
  const passed = new URLSearchParams(query)
  if (!names.some((name) => passed.has(name))) return
  theme.value = themes.find((each) => each === passed.get('theme')) ?? theme.value
  singleKeys.value = (passed.get('keys') ?? read('keys')) !== 'off'
  const chosen = languages.find((each) => each === passed.get('language'))
  if (chosen !== undefined) chooseLanguage(chosen)
  history.replaceState(history.state, '', `#${route}`)
}

/**
 * The address's fragment for another agent's page, as in `#theme=dark/keys`. That page has a local
 * storage of its own, and its agent refuses a query.
 */
export function hashWithPreferences(): string {
  const chosen = names.flatMap((name) => {
    const value = read(name)
    return value === undefined ? [] : [[name, value]]
  })
  return `#${new URLSearchParams(chosen).toString()}${location.hash.slice(1)}`
}

function read(name: Name): string | undefined {
  try {
    return localStorage.getItem(`hearsay.${name}`) ?? undefined
  } catch {
    return undefined
  }
}

function write(name: Name, value: string): void {
  try {
    localStorage.setItem(`hearsay.${name}`, value)
  } catch {
    // Without storage, the next visit starts with the defaults.
  }
}
