import { backoff, detached } from '@hearsay/memberlist/internal'
import type { RequestResult } from '@hearsay/memberlist/links'
import { encodeContent } from '../codec/content.ts'
import { decodeOne } from '../codec/values.ts'
import { HearsayError } from '../common/errors.ts'
import { labelOf } from '../common/ids.ts'
import { anything } from '../common/shapes.ts'
import { Condition, sleep } from '../common/timing.ts'
import type { Feature } from '../node/feature.ts'
import { tooManyCalls, type Wait, WaitBudget } from '../node/load/wait-budget.ts'
import type { ClusterNode } from '../node/node.ts'
import { unsent } from '../node/requests/request-errors.ts'
import { type Asking, headroomOf } from '../node/requests/requests.ts'
import { callError, closed, notOpened, shutOut } from './call-errors.ts'
import { type Directory, Entry } from './directory.ts'
import { Attempts, type ObjectId, type Placement } from './placement.ts'
import { type CallRequest, LEAVING, type Origin, objectLimits } from './protocol.ts'
import type { ObjectCounts } from './stats.ts'
import type { Task, Tasks } from './tasks.ts'
import { explainWaits } from './waits.ts'

interface Call {
  readonly number: number
  /**
   * The method to call. If undefined, the call only locates the object, and resolves with its
   * directory entry.
   */
  readonly method: string | undefined
  readonly form: number
  readonly data: Uint8Array | string
  readonly headers: string | undefined
  readonly startedAt: number
  readonly deadline: number
  /**
   * True if the call was made, or may have been made, from inside an object's `open`, method or
   * `close`.
   */
  readonly isNested: boolean
  readonly task: Task | undefined
  readonly wait: Wait
  resolve(result: unknown): void
  reject(error: unknown): void
}

/**
 * Tracks this process's calls to one object. The router keeps a route while calls are pending.
 * After that, it keeps the route until the instance that it last called has ended.
 */
class Route {
  readonly object: ObjectId
  /** The instance to which the latest call was sent. */
  entry: Entry | undefined
  inFlight = 0
  /** Set while calls are waiting for an instance. Later calls must not overtake them. */
  search: Search | undefined

  constructor(object: ObjectId) {
    this.object = object
  }
}

interface Search {
  readonly waiting: Set<Call>
  readonly attempts: Attempts
  readonly changed: Condition
}

interface Parts {
  readonly directory: Directory
  readonly placement: Placement
  readonly counts: ObjectCounts
  readonly tasks: Tasks
  /** Whether this process can still open objects of a type itself, although it is leaving. */
  readonly canReopen: (name: string) => boolean
}

/**
 * The pause between attempts to open an object. Callers have to poll, because a crashed process's
 * lease expires without any message.
 */
const pauseMs = backoff(5, 1_000)
/**
 * When an object has moved, calls to its former instance may still be in flight. They come back
 * refused and are sent again. New calls wait up to this long for that, so that all calls stay in
 * order.
 */
const ORDER_MS = 1_000
const LEAVING_POLL_MS = 5
/** The extra memory that the first call to an object uses if the object is not open. */
const SEARCH_BYTES = 4_096

/** Sends this process's calls to the processes in which their objects live. */
export class ObjectRouter implements Feature {
  private readonly node: ClusterNode
  private readonly placement: Placement
  private readonly counts: ObjectCounts
  private readonly tasks: Tasks
  private readonly canReopen: Parts['canReopen']
  private readonly routes = new Map<string, Route>()
  private readonly waits: WaitBudget
  private searches = 0
  private lastNumber = 0
  private hasStopped = false

  constructor(node: ClusterNode, { directory, placement, counts, tasks, canReopen }: Parts) {
    this.node = node
    this.placement = placement
    this.counts = counts
    this.tasks = tasks
    this.canReopen = canReopen
    this.waits = new WaitBudget(node)
    directory.changes.add((key) => {
      const route = this.routes.get(key)
      route?.search?.changed.notify()
      if (route !== undefined) this.forgetIfUnused(route)
    })
    node.view.changes.add(() => {
      for (const { search } of this.routes.values()) search?.changed.notify()
    })
    node.requests.handle(LEAVING, anything, (_, context) => this.untilDoneWith(context))
  }

  /**
   * Calls an object. The arguments are encoded immediately, so the caller may modify them
   * afterwards.
   */
  call(
    object: ObjectId,
    request: CallRequest,
    timeoutMs: number,
    headers?: string,
  ): Promise<unknown> {
    const calling = new Promise((resolve, reject) => {
      const { node, counts, routes } = this
      const { isNested, current: task } = this.tasks
      const { form, data } = this.encode(request, task?.origin)
      if (this.isShutOut(object, isNested)) throw shutOut(object)
      const [method] = request
      const route = routes.get(object.key) ?? new Route(object)
      const entry =
        (method === undefined ? undefined : entryOfOrigin(object, task?.origin)) ??
        this.entryFor(route) ??
        this.finishingFor(route, { isNested, method })
      const wait = this.admit(
        object,
        data.length,
        entry === undefined && route.search === undefined,
      )
      const now = node.clock.now()
      const call = {
        number: ++this.lastNumber,
        method,
        form,
        data,
        headers,
        startedAt: now,
        deadline: now + timeoutMs,
        isNested,
        task,
        wait,
        resolve,
        reject,
      }
      task?.called(call, object)
      if (method !== undefined) counts.calls++
      if (counts.waiting++ === 0) node.keepAlive.began()
      routes.set(object.key, route)
      if (entry === undefined) this.wait(route, call)
      else this.send(route, entry, call, timeoutMs)
    })
    return this.node.lateCalls.paced(calling)
  }

  handOver(_deadline: number, graceMs: number): Promise<unknown> {
    return this.node.leaving.until(() => this.counts.waiting === 0, this.node.clock.now() + graceMs)
  }

  stop(): void {
    this.hasStopped = true
    for (const route of this.routes.values()) this.rejectWaiting(route, closed())
  }

  /** @throws HearsayError ERR_OVERLOAD */
  private admit({ name, id, key }: ObjectId, dataBytes: number, isSearch: boolean): Wait {
    const wait = this.waits.begin(key, dataBytes + (isSearch ? SEARCH_BYTES : 0))
    const isFull = isSearch && this.searches >= objectLimits.searches
    if (wait !== undefined && wait.callsOfName <= objectLimits.calls && !isFull) return wait
    wait?.end()
    throw tooManyCalls(isFull ? 'objects to open' : labelOf(name, id))
  }

  private explained(error: HearsayError, { key }: ObjectId): HearsayError {
    const waits = error.code === 'ERR_TIMEOUT' ? explainWaits(this.node, key) : ''
    if (waits === '') return error
    return new HearsayError(error.code, error.message + waits, undefined, error.mayHaveRun)
  }

  private encode(
    request: CallRequest,
    origin: Origin | undefined,
  ): ReturnType<typeof encodeContent> {
    if (this.hasStopped || this.node.isClosed) throw closed()
    try {
      if (origin === undefined || request.length === 0) return encodeContent(request)
      const [method, given, omitted = []] = request
      return encodeContent([method, given, omitted, origin])
    } catch (error) {
      throw unsent(error)
    }
  }

  private entryFor({ object, entry, inFlight, search }: Route): Entry | undefined {
    if (search !== undefined) return undefined
    if (entry === undefined || inFlight === 0) return this.placement.find(object)
    return this.placement.isUsable(object, entry) ? entry : undefined
  }

  private finishingFor(
    { object }: Route,
    { isNested, method }: Pick<Call, 'isNested' | 'method'>,
  ): Entry | undefined {
    return isNested && method !== undefined ? this.placement.findFinishing(object) : undefined
  }

  /**
   * Whether to reject a call because this process is leaving and no other process can open the
   * object. New calls could keep reopening the object here, and the shutdown would not finish. So
   * we accept only calls that objects make, and only while we can still reopen the object.
   */
  private isShutOut(object: ObjectId, isNested: boolean): boolean {
    if (!this.placement.isLast(object)) return false
    return !isNested || !this.canReopen(object.name)
  }

  private send(route: Route, entry: Entry, call: Call, timeoutMs: number): void {
    const { form, data, headers } = call
    route.entry = entry
    route.inFlight++
    const settle = (answer: RequestResult): void => {
      route.inFlight--
      route.search?.changed.notify()
      const { outcome } = answer
      if (outcome === 'no-handler') entry.end()
      const isRepeatable = outcome === 'lost' && call.method === undefined
      if (outcome === 'no-handler' || outcome === 'unsent' || isRepeatable) {
        this.wait(route, call)
        return
      }
      if (outcome !== 'value')
        call.reject(
          this.explained(callError(route.object, call.method, entry, answer), route.object),
        )
      else call.resolve(call.method === undefined ? entry : decodeOne(answer))
      this.ended(route, call)
    }
    const { member, handler } = entry
    const headroom = headroomOf(call.wait)
    const request = { handler, key: undefined, timeoutMs, headers, headroom, form, data, settle }
    this.node.requests.dispatch(member, request)
  }

  private wait(route: Route, call: Call): void {
    const { clock } = this.node
    const isNew = route.search === undefined
    route.search ??= { waiting: new Set(), attempts: new Attempts(), changed: new Condition(clock) }
    const { search } = route
    const timeOut = (): void => {
      if (search.waiting.has(call))
        this.reject(
          route,
          call,
          this.explained(notOpened(route.object, search.attempts), route.object),
        )
    }
    search.waiting.add(call)
    call.wait.limit(Math.max(0, call.deadline - clock.now()), timeOut)
    if (this.hasStopped) this.rejectWaiting(route, closed())
    // The search serves all waiting calls, so it must not run in the async context of any one of
    // them.
    if (isNew) detached(() => void this.search(route, search))
  }

  private async search(route: Route, search: Search): Promise<void> {
    const { node, placement } = this
    const { object } = route
    const { waiting, attempts, changed } = search
    this.searches++
    // Pause, so that we do not retry an instance in the same turn of the event loop. A call to it
    // may just have failed, although the directory still lists it.
    if (route.entry !== undefined) await changed.wait(pauseMs(0))
    let entry: Entry | undefined
    for (let polls = 0; waiting.size > 0;) {
      if (placement.find(object) !== undefined) {
        const isInOrder = (): boolean =>
          route.inFlight === 0 || route.entry === placement.find(object)
        await changed.until(isInOrder, ORDER_MS)
        entry = placement.find(object)
        if (entry !== undefined) break
      }
      this.divertOrReject(route, search)
      if (waiting.size === 0) break
      const isUrgent = await placement.open(object, attempts).catch((error: unknown) => {
        this.rejectWaiting(route, error)
        return true
      })
      if (isUrgent || placement.find(object) !== undefined) continue
      await changed.wait(pauseMs(polls++) * (0.5 + node.random() / 2))
    }
    route.search = undefined
    this.searches--
    if (entry === undefined || waiting.size === 0) return this.forgetIfUnused(route)
    for (const call of inOrder(search)) this.resume(route, search, entry, call)
  }

  /**
   * Takes calls out of the queue if waiting would not help them. A closing object may still accept
   * calls from other objects, so those go to it at once. During a shutdown, calls that can no
   * longer run are rejected.
   */
  private divertOrReject(route: Route, search: Search): void {
    const { object } = route
    if (this.placement.findFinishing(object) === undefined && !this.placement.isLast(object)) return
    for (const call of inOrder(search)) {
      const entry = this.finishingFor(route, call)
      if (entry !== undefined) this.resume(route, search, entry, call)
      else if (this.isShutOut(object, call.isNested)) this.reject(route, call, shutOut(object))
    }
  }

  private resume(route: Route, { waiting }: Search, entry: Entry, call: Call): void {
    waiting.delete(call)
    this.send(route, entry, call, Math.max(1, call.deadline - this.node.clock.now()))
  }

  private reject(route: Route, call: Call, error: unknown): void {
    route.search?.waiting.delete(call)
    call.reject(error)
    this.ended(route, call)
  }

  private rejectWaiting(route: Route, error: unknown): void {
    for (const call of route.search?.waiting ?? []) this.reject(route, call, error)
  }

  private ended(route: Route, call: Call): void {
    call.wait.end()
    call.task?.answered(call, this.node.clock.now())
    this.forgetIfUnused(route)
    if (--this.counts.waiting > 0) return
    this.node.keepAlive.finished()
    this.node.leaving.idle.notify()
  }

  private forgetIfUnused(route: Route): void {
    const { key } = route.object
    const isIdle = route.inFlight === 0 && route.search === undefined
    const isUnused = isIdle && route.entry?.isOver !== false
    if (isUnused && this.routes.get(key) === route) this.routes.delete(key)
  }

  /**
   * Answers a leaving process, which waits briefly for our calls to its objects before it stops. We
   * reply once we know that it is leaving, and none of our calls to it is in flight.
   */
  private async untilDoneWith(context: Asking): Promise<void> {
    const { view, clock } = this.node
    const isDone = (): boolean =>
      view.statusOf(context.from)?.isLeaving !== false &&
      !this.routes
        .values()
        .some(({ entry, inFlight }) => inFlight > 0 && entry?.member === context.from)
    while (!isDone() && context.isGone !== true) await sleep(clock, LEAVING_POLL_MS)
  }
}

/**
 * Routes a call back to the closing object that caused it. For example, A's `close` calls B, and B
 * calls A. Returns an entry for the handler that A keeps open for such calls, or undefined for any
 * other call. The directory does not track this entry, so we end it at once to prevent its reuse.
 */
function entryOfOrigin({ key }: ObjectId, origin: Origin | undefined): Entry | undefined {
  if (origin?.[0] !== key) return undefined
  const entry = new Entry(origin[1], origin[2])
  entry.end()
  return entry
}

function inOrder({ waiting }: Search): Call[] {
  return [...waiting].sort((one, other) => one.number - other.number)
}
