/**
 * Keeps the keyboard's place when the focused element is removed, as after a delete. The focus goes
 * to the dialog or details pane around that element, or else to the current row of the list.
 * Otherwise the browser would drop it, and the user would have to start again at the top.
 */
export function keepFocus(root: Element): void {
  let focused: Element | undefined
  let around: HTMLElement | null = null
  root.addEventListener('focusin', ({ target }) => {
    if (!(target instanceof Element)) return
    focused = target
    around = target.closest('dialog, .details-body')
  })
  new MutationObserver(() => {
    if (focused?.isConnected !== false || document.activeElement !== document.body) return
    const row = root.querySelector<HTMLElement>('.table tbody tr[tabindex="0"]')
    const next = around?.isConnected === true ? around : (row ?? root.querySelector('main'))
    next?.focus({ preventScroll: true })
  }).observe(root, { childList: true, subtree: true })
}
