import { options } from 'preact'
import { visible } from '../logic/visible.ts'

/** Escapes invisible characters in all text on the page, except in editable fields. */
export function escapeInvisibleText(): void {
  const next = options.vnode?.bind(options)
  options.vnode = (node) => {
    // In a Preact text node, `props` is the string itself. Preact's types omit this case, so we
    // need a cast.
    const text = node as { props: unknown }
    if (typeof text.props === 'string') text.props = visible(text.props)
    next?.(node)
  }
}
