import { LONGEST_TIMEOUT_MS } from '@hearsay/memberlist/internal'
import { calls } from '../common/calls.generated.ts'
import { checkName, checkTiming } from '../common/checks.ts'
import { checkFunction } from '../common/emitter.ts'
import { HearsayError } from '../common/errors.ts'
import { keyOf } from '../common/ids.ts'
import { ownCopy } from '../common/size.ts'
import { channels, encodeHeaders, trace } from '../common/tracing.ts'
import type { Lease } from '../leases/store/lease-store.ts'
import type { Member } from '../node/members/membership.ts'
import type { ClusterNode } from '../node/node.ts'
import type { Entry } from './directory.ts'
import type { ObjectLife } from './instance.ts'
import type { LiveObjects } from './live-objects.ts'
import type { ObjectId } from './placement.ts'
import { type CallRequest, DEFINES } from './protocol.ts'
import type { ObjectRouter } from './router.ts'

export interface ObjectsOptions {
  /** How long a call may take, including the wait for the object to open or move. Default 30,000. */
  readonly timeoutMs?: number | undefined
}

/** Defines a type of object, so that objects of this type can live in this process. */
export interface ObjectDefinition<Live extends object> extends ObjectsOptions {
  /** Creates or loads the object on its first use. The lease's signal aborts when the lease ends. */
  readonly open: (id: string, lease: Lease, life: ObjectLife) => Live | PromiseLike<Live>
  /**
   * Runs when the object is idle, after `life.close()`, or before this process leaves. It is never
   * started after the lease was lost. Default: none.
   */
  readonly close?: ((object: Live, lease: Lease) => unknown) | undefined
  /** How long an object stays open without a call. Default 30,000. */
  readonly idleMs?: number | undefined
  /**
   * Lets a call begin while earlier calls to the same object are still awaiting something. Default
   * false.
   */
  readonly concurrent?: boolean | undefined
  /**
   * Abandons an object, as if its lease were lost, when its `open`, a call or its `close` has run
   * for this long. By default such an object is only reported, after `timeoutMs`.
   */
  readonly stuckMs?: number | undefined
}

/** The methods of an object, each of which returns a promise. */
export type ObjectStub<Live> = {
  readonly [Name in keyof Live & string as Live[Name] extends (...given: never) => unknown
    ? Name
    : never]: Live[Name] extends (...given: infer Given) => infer Result
    ? (...given: Given) => Promise<Awaited<Result>>
    : never
}

/**
 * Says in which process an object lives. If that is this process, the object does not close when
 * idle until this location is disposed of.
 */
export interface ObjectLocation<Live> extends Disposable {
  readonly member: Member
  /**
   * The object itself, if it lives in this process. Using it directly bypasses its queue of calls.
   */
  readonly object: Live | undefined
  /** Aborts when the object no longer lives in that process. */
  readonly signal: AbortSignal
}

/** One live object for each id in the whole cluster. `cluster.objects` returns it. */
export interface Objects<Live> {
  /**
   * Returns a stub whose methods call the object's methods, and open the object if needed. They
   * reject with a HearsayError that has `mayHaveRun`.
   * @throws HearsayError ERR_NAME
   */
  get(id: string): ObjectStub<Live>
  /**
   * Opens the object if needed, and returns where it lives.
   * @throws HearsayError ERR_NAME, ERR_HANDLER, ERR_NO_HANDLER, ERR_OVERLOAD, ERR_TIMEOUT,
   * ERR_CLOSED
   */
  locate(id: string): Promise<ObjectLocation<Live>>
}

/**
 * A local `ObjectLocation` keeps its object open. This undoes that if the location is
 * garbage-collected without being disposed of, or the object would stay open forever.
 */
const dropped = new FinalizationRegistry<() => void>((unpin) => unpin())

/**
 * Loggers and utility functions call these methods on any value, so a stub handles them locally
 * instead of calling the object.
 */
const INSPECTIONS = new Set(['valueOf', 'hasOwnProperty', 'isPrototypeOf', 'propertyIsEnumerable'])
const CONVERSIONS = new Set([Symbol.toPrimitive, 'toString', 'toLocaleString'])

export class NamedObjects<Live extends object> implements Objects<Live> {
  private readonly node: ClusterNode
  private readonly all: LiveObjects
  private readonly name: string
  private readonly defines: string
  private readonly timeoutMs: number
  private readonly router: ObjectRouter
  private readonly stubs: ProxyHandler<ObjectId> = {
    get: (object, method) => {
      if (CONVERSIONS.has(method)) return () => `[${object.name} ${object.id}]`
      // `await` and `JSON.stringify` look for these properties, and must not start a call.
      if (typeof method === 'symbol' || method === 'then' || method === 'toJSON') return undefined
      if (INSPECTIONS.has(method)) return Reflect.get(object, method) as unknown
      return (...given: unknown[]) => this.call(object, method, given)
    },
  }

  static {
    calls.guard('Objects', NamedObjects.prototype)
  }

  constructor(
    node: ClusterNode,
    all: LiveObjects,
    name: string,
    options: Partial<ObjectDefinition<Live>>,
  ) {
    checkName(name)
    const copy = calls.copy('Cluster.objects', options)
    const { timeoutMs = 30_000, ...definition } = copy
    checkTiming('objects', copy)
    this.node = node
    this.all = all
    this.name = name
    this.defines = DEFINES + name
    this.timeoutMs = Math.min(timeoutMs, LONGEST_TIMEOUT_MS)
    this.router = all.router
    const isDefined = Object.values(definition).some((each) => each !== undefined)
    if (isDefined) this.define(definition as ObjectDefinition<Live>)
  }

  get(id: string): ObjectStub<Live> {
    return new Proxy(this.identify(id), this.stubs) as unknown as ObjectStub<Live>
  }

  async locate(id: string): Promise<ObjectLocation<Live>> {
    const { node } = this
    const object = this.identify(id)
    const deadline = node.clock.now() + this.timeoutMs
    for (;;) {
      const leftMs = Math.max(0, deadline - node.clock.now())
      const entry = (await this.send(object, 'locate', [], leftMs)) as Entry
      const location =
        entry.member === node.self.name ? this.local(object, entry) : this.remote(entry)
      if (location !== undefined) return location
    }
  }

  private define(definition: ObjectDefinition<Live>): void {
    const { open, close = () => undefined, idleMs = 30_000, concurrent = false } = definition
    const { stuckMs = Number.POSITIVE_INFINITY } = definition
    const { node, name, timeoutMs } = this
    checkFunction(open, '`open`')
    checkFunction(close, '`close`')
    if (typeof concurrent !== 'boolean') {
      throw new HearsayError('ERR_CONFIG', 'objects takes true or false as `concurrent`.')
    }
    if (stuckMs === 0) {
      const text = 'objects takes a `stuckMs` above 0. Leave it out to never give an object up.'
      throw new HearsayError('ERR_CONFIG', text)
    }
    node.checkOpen(`it cannot hold the objects "${name}"`)
    this.all.host.define({
      name,
      open,
      close,
      idleMs,
      timeoutMs,
      stuckMs,
      isConcurrent: concurrent,
    })
  }

  private identify(id: string): ObjectId {
    const { name, defines } = this
    return { name, id: ownCopy(id), key: keyOf(name, id), defines }
  }

  private call(object: ObjectId, method: string, given: unknown[]): Promise<unknown> {
    const request: CallRequest = given.includes(undefined)
      ? [method, given, [...given.keys()].filter((index) => given[index] === undefined)]
      : [method, given]
    return this.send(object, method, request, this.timeoutMs)
  }

  private send(
    object: ObjectId,
    method: string,
    request: CallRequest,
    timeoutMs: number,
  ): Promise<unknown> {
    const { router } = this
    if (!channels.ask.hasSubscribers) return router.call(object, request, timeoutMs)
    const name = `${this.name}.${method.slice(0, 100)}`
    const context = { member: this.node.self.name, name, to: undefined, headers: {} }
    return trace(channels.ask, context, () =>
      router.call(object, request, timeoutMs, encodeHeaders(context.headers)),
    )
  }

  /**
   * Returns the location of a local object, or undefined if it has begun to close since it
   * answered.
   */
  private local({ key }: ObjectId, entry: Entry): ObjectLocation<Live> | undefined {
    const instance = this.all.host.instances.get(key)
    if (instance?.handler !== entry.handler) return undefined
    const unpin = instance.pin()
    // Watch for `dispose` to be garbage-collected, rather than the location. A caller may keep only
    // that function.
    const dispose = (): void => {
      if (dropped.unregister(dispose)) unpin()
    }
    dropped.register(dispose, unpin, dispose)
    const { object, signal } = instance
    return { member: this.node.self, object: object as Live, signal, [Symbol.dispose]: dispose }
  }

  private remote(entry: Entry): ObjectLocation<Live> | undefined {
    const member = this.node.membership.get(entry.member)
    const { signal } = entry
    return member && { member, object: undefined, signal, [Symbol.dispose]: () => undefined }
  }
}
