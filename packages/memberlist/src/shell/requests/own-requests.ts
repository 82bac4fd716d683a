import { systemClock } from '../../clock.ts'
import { checkRequest } from '../../links/checks.ts'
import { linkLimits } from '../../links/limits.ts'
import type { IncomingRequest, OutgoingRequest, RequestResult } from '../../links/requests/types.ts'
import { copyOf, type Serve } from './handlers.ts'

/** Carries a member's requests to its own handlers, with the limits and outcomes of a link. */
export class OwnRequests {
  /** For each unanswered request, the function that fails it. */
  private readonly pending = new Set<(result: RequestResult) => void>()
  private bytes = 0
  private readonly name: string
  private readonly serve: Serve

  constructor(name: string, serve: Serve) {
    this.name = name
    this.serve = serve
  }

  /** Returns a function that cancels the request, or undefined if too many are unanswered. */
  request(request: OutgoingRequest): (() => void) | undefined {
    checkRequest(request, linkLimits)
    const { handler, key, timeoutMs } = request
    const { length } = request.data
    if (this.pending.size >= linkLimits.inFlightRequests) return undefined
    if (this.bytes + length > linkLimits.inFlightBytes) return undefined
    const head = { id: 1, handler, key, timeoutMs, from: this.name, cancelled: undefined }
    const incoming: IncomingRequest = { ...head, ...copyOf(request), isOpen: true }
    const end = (result?: RequestResult): boolean => {
      if (!this.pending.delete(abandon)) return false
      this.bytes -= length
      incoming.isOpen = false
      cancelTimer()
      if (result !== undefined) request.settle(result)
      return true
    }
    const abandon = (result?: RequestResult): void => {
      if (end(result)) incoming.cancelled?.()
    }
    const timeOut = (): void => abandon({ outcome: 'late', isUnsent: false })
    const cancelTimer = systemClock.after(timeoutMs, timeOut, true)
    this.pending.add(abandon)
    this.bytes += length
    // Wait for the event loop, so that a loop of requests to ourselves cannot starve gossip.
    systemClock.defer(() => {
      if (!incoming.isOpen) return
      this.serve(incoming, (response) => end({ outcome: response.outcome, ...copyOf(response) }))
    })
    return () => abandon()
  }

  close(): void {
    for (const abandon of this.pending) abandon({ outcome: 'lost' })
  }
}
