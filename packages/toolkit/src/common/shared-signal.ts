import { setMaxListeners } from 'node:events'

/** A controller whose signal many callers get, so that Node does not take their listeners for a leak. */
export function sharedController(): AbortController {
  const controller = new AbortController()
  setMaxListeners(0, controller.signal)
  return controller
}
