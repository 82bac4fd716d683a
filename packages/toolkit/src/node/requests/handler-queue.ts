import { Buffer } from 'node:buffer'
import { isPromise } from '@hearsay/memberlist/internal'
import type { Content, OutgoingResponse } from '@hearsay/memberlist/links'
import type { Clock } from '../../runtime/runtime.ts'
import { type Slices, TaskQueue } from '../load/slices.ts'
import type { WaitParts } from '../load/wait-budget.ts'
import { REQUEST_BYTES, RequestAdmission } from './admission.ts'
import type { Caller } from './caller.ts'
import { OVERLOAD } from './responses.ts'

type Response = OutgoingResponse | Promise<OutgoingResponse>

/** Runs the requests for one of the application's handlers in order, within time slices. */
export class HandlerQueue {
  private readonly clock: Clock
  private readonly slices: Slices
  private readonly admission: RequestAdmission
  private readonly waiting: TaskQueue

  constructor(parts: WaitParts) {
    this.clock = parts.clock
    this.slices = parts.slices
    this.admission = new RequestAdmission(parts)
    this.waiting = new TaskQueue(parts.slices)
  }

  get hasWaiting(): boolean {
    return this.waiting.isScheduled
  }

  respond(content: Content, caller: Caller, run: (content: Content) => Response): Response {
    const { admission } = this
    const bytes = REQUEST_BYTES + content.data.length + (caller.headers?.length ?? 0)
    if (!admission.admit(bytes)) return OVERLOAD
    if (!this.waiting.mayRun) return this.enqueue(content, caller, run, bytes)
    const response = run(content)
    if (isPromise(response) && !caller.isGone) {
      this.slices.countAsync()
      caller.onEnd = () => admission.release(bytes)
    } else admission.release(bytes)
    return response
  }

  private enqueue(
    { form, data, value }: Content,
    caller: Caller,
    run: (content: Content) => Response,
    bytes: number,
  ): Promise<OutgoingResponse> {
    const { admission, waiting } = this
    // Copy the data, because it is a view into the socket's read buffer.
    const content = { form, data: data.length > 0 ? Buffer.from(data) : data, value }
    if (!waiting.isScheduled) admission.emptied()
    const deadline = admission.queued(caller)
    return new Promise((resolve) => {
      const place = waiting.add(() => {
        if (admission.isLate(deadline)) return resolve(OVERLOAD)
        const startedAt = this.clock.now()
        resolve(run(content))
        admission.ended(startedAt)
      })
      caller.onEnd = () => {
        waiting.remove(place)
        admission.release(bytes)
      }
    })
  }
}
