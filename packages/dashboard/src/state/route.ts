import { computed, signal } from '@preact/signals'

export const views = ['now', 'members', 'keys', 'topics', 'events', 'actions', 'work'] as const
export type View = (typeof views)[number]

export interface Route {
  readonly view: View
  /** The open item in the view: a member's name, a key or an event's id. */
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

/** Marks the history entry that `look` has added on top of a view's own entry. */
const detailsEntry = 'details'

/**
 * Opens or closes an item in the current view. All items that are opened in a row share one history
 * entry, so the Back button closes the details instead of stepping through them.
 */
export function look(toDetail: string | undefined): void {
  const { view, detail } = route.value
  if (toDetail === detail) return
  const hash = routeHash(view, toDetail)
  if (detail === undefined) history.pushState(detailsEntry, '', hash)
  else if (toDetail === undefined && history.state === detailsEntry) history.back()
  else history.replaceState(history.state, '', hash)
  route.value = { view, detail: toDetail }
}
