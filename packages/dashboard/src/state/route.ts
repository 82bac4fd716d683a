import { computed, signal } from '@preact/signals'

export const views = ['now', 'members', 'keys', 'topics', 'events', 'actions', 'work'] as const
export type View = (typeof views)[number]

export interface Route {
  readonly view: View
  /** The open item in the view: a member's name or a key. */
  readonly detail: string | undefined
}

/** Parses the part of the address after `#/`. */
function parseRoute(hash: string): Route {
  const [first = '', ...rest] = hash.replace(/^#\/?/, '').split('/')
  const view = views.find((each) => each === first) ?? 'now'
  const detail = rest.length === 0 ? undefined : decoded(rest.join('/'))
  return { view, detail: detail === '' ? undefined : detail }
}

export function routeHash(view: View, detail?: string): string {
  return detail === undefined ? `#/${view}` : `#/${view}/${encodeURIComponent(detail)}`
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

const route = signal<Route>({ view: 'now', detail: undefined })
export const view = computed(() => route.value.view)
export const detail = computed(() => route.value.detail)

export function followAddress(): void {
  const read = () => {
    route.value = parseRoute(location.hash)
  }
  addEventListener('hashchange', read)
  read()
}

export function go(to: View, toDetail?: string): void {
  location.hash = routeHash(to, toDetail)
}

/**
 * Opens an item in the current view without adding a browser history entry. The Back button then
 * returns to the previous view, instead of stepping through the opened items.
 */
export function look(toDetail: string | undefined): void {
  const { view } = route.value
  history.replaceState(null, '', routeHash(view, toDetail))
  route.value = { view, detail: toDetail }
}
