import { setMaxListeners } from 'node:events'

export { onAbort } from '@hearsay/memberlist/internal'

/**
 * Creates a controller whose signal is shared by many callers. It has no listener limit, so Node
 * does not warn of a leak.
 */
export function sharedController(): AbortController {
  const controller = new AbortController()
  setMaxListeners(0, controller.signal)
  return controller
}
