import { options } from 'preact'
import { visible } from '../logic/visible.ts'

/** Escapes invisible characters in every text on the page, except in editable fields. */
export function escapeInvisibleText(): void {
  const next = options.vnode?.bind(options)
  options.vnode = (node) => {
    // Preact treats a text as a node whose props are the text, which its types do not say.
    const text = node as { props: unknown }
    if (typeof text.props === 'string') text.props = visible(text.props)
    next?.(node)
  }
}
