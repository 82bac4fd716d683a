import { Buffer } from 'node:buffer'
import { withInherited } from '../../arguments/copy.ts'
import { kindOf } from '../../arguments/shape.ts'
import { calls } from '../../calls.generated.ts'
import { realTimers } from '../../clock.ts'
import { badSetting } from '../../config.ts'
import { detached } from '../../context.ts'
import { LONGEST_TIMEOUT_MS } from '../../limits.ts'
import { parseArray, toBytes } from '../../links/content.ts'
import type { IncomingRequest, OutgoingResponse } from '../../links/requests/types.ts'
import { OWN_HANDSHAKES } from '../../links/sockets/handshakes.ts'
import { LinkNode, linkPorts } from '../../links/sockets/link-node.ts'
import type { MemberlistEvent } from '../events/events.ts'
import type { Member } from '../member.ts'
import type { Memberlist } from '../memberlist.ts'

const CLOSE_MS = 1_000

export interface MemberLinksOptions {
  /**
   * The TCP port. Default: the first free port from the gossip port + 1000 upwards, or any free
   * port if 100 in a row are in use.
   */
  readonly port?: number | undefined
}

/** The content of a request or a response. */
export interface LinkContent {
  /** The format of `data`: 0 for a JSON array of one value, or 1 for raw bytes. */
  readonly form: number
  readonly data: Uint8Array
}

/** Handles a request from the member `from`. */
export type LinkAnswer = (question: LinkContent, from: string) => LinkContent

/**
 * Sends requests between members, over one persistent connection for each pair. The connection is
 * encrypted with the gossip key, if there is one, and is opened for the first request. Only members
 * that have also opened links can receive requests. Other members are not affected.
 *
 * ```ts
 * const links = await MemberLinks.open(list)
 * links.answer('echo', (request) => request)
 * await links.ask('api-2', 'echo', { form: 1, data: new Uint8Array([1]) })
 * ```
 */
export class MemberLinks implements AsyncDisposable {
  private readonly list: Memberlist
  private readonly node: LinkNode
  private readonly answers: Map<string, LinkAnswer>

  static {
    calls.guard('MemberLinks', MemberLinks.prototype, (links) => links.list.internal.mistakes)
  }

  private constructor(list: Memberlist, node: LinkNode, answers: Map<string, LinkAnswer>) {
    this.list = list
    this.node = node
    this.answers = answers
    list.internal.messages.attach(node)
    for (const member of list.members) this.present(member)
    list.on('event', this.onEvent)
  }

  /**
   * Opens the link port, and advertises it to the other members. A member has one set of links, so
   * all code that sends requests must share it.
   * @throws MemberlistError ERR_ADDRESS_IN_USE, ERR_BIND, ERR_TOO_LARGE (metadata), ERR_CLOSED
   */
  static async open(list: Memberlist, { port }: MemberLinksOptions = {}): Promise<MemberLinks> {
    // Reject a non-numeric port ourselves, because Node's error would print the value, which may be
    // a misplaced secret. A string of digits is allowed, since Node accepts it.
    if (Number.isNaN(Number((port as unknown) ?? 0))) throw badSetting('port', port, 'a number')
    calls.check('MemberLinks.open', arguments, list.internal.mistakes)
    const answers = new Map<string, LinkAnswer>()
    const node = await LinkNode.open({
      name: list.local.name,
      host: list.local.host,
      hosts: [list.bound.host],
      ports: linkPorts(port, list.bound.port),
      security: list.linkSecurity,
      requested: (request) => {
        if (!list.internal.messages.take(request))
          node.respond(request, answerTo(request, answers, list))
      },
      warn: (...given) => {
        list.internal.messages.warn(...given)
      },
      deliver: ignore,
      gap: ignore,
    })
    try {
      list.announce({ links: { port: node.port, ...OWN_HANDSHAKES, isStuck: false } })
    } catch (error) {
      await node.close(CLOSE_MS)
      throw error
    }
    return new MemberLinks(list, node, answers)
  }

  /** The TCP port on which this member accepts links. */
  get port(): number {
    return this.node.port
  }

  /** Registers the handler for requests of that name. */
  answer(name: string, answer: LinkAnswer): void {
    this.answers.set(name, answer)
  }

  /**
   * Sends a request, and resolves with the response. Resolves with undefined if the request times
   * out, the member is gone, the connection breaks, no handler has that name, the handler throws,
   * or too many requests are pending. The member may have received the request even then. Without
   * `timeoutMs`, the call waits as long as the connection works.
   * @throws MemberlistError ERR_TOO_LARGE if the name or the data is too long
   */
  ask(
    member: string,
    name: string,
    { form, data }: LinkContent,
    timeoutMs = LONGEST_TIMEOUT_MS,
  ): Promise<LinkContent | undefined> {
    if (!isSendable(data, 'MemberLinks.ask', this.list)) return Promise.resolve(undefined)
    return new Promise((resolve) => {
      const cancel = this.node.request(member, {
        handler: name,
        key: undefined,
        timeoutMs: Math.min(timeoutMs, LONGEST_TIMEOUT_MS),
        form,
        data,
        settle: (result) => resolve(result.outcome === 'value' ? toBytes(result) : undefined),
      })
      if (cancel === undefined) resolve(undefined)
    })
  }

  /** Notifies the peers that these links are closing, and closes the port. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.list.off('event', this.onEvent)
    await this.node.close(CLOSE_MS)
  }

  private readonly onEvent = (event: MemberlistEvent): void => {
    if (event.type === 'join' || event.type === 'update') this.present(event.member)
    else if (event.type === 'fail' || event.type === 'leave') {
      this.node.absent(event.member.name, event.type === 'fail')
    }
  }

  private present({ name, host, speaks, local }: Member): void {
    const links = speaks?.links
    if (!local && links !== undefined) this.node.present(name, host, links.port, links)
  }
}

function answerTo(
  request: IncomingRequest,
  answers: ReadonlyMap<string, LinkAnswer>,
  list: Memberlist,
): OutgoingResponse {
  const { form, data } = toBytes(request)
  const answer = answers.get(request.handler)
  if (answer === undefined) return { outcome: 'no-handler', form, data: new Uint8Array() }
  try {
    const question = { form, data: Buffer.from(data) }
    const content = withInherited(
      detached(() => answer(question, request.from)),
      ['form', 'data'],
    )
    if (isSendable(content.data, 'MemberLinks.answer', list))
      return { outcome: 'value', ...content }
  } catch (error) {
    // Rethrow the handler's error as an uncaught exception, as an `EventEmitter` listener's would
    // be. Defer that, so that the remaining frames are read first.
    realTimers.queueMicrotask(() => {
      throw error
    })
  }
  return { outcome: 'threw', form, data: new Uint8Array() }
}

/**
 * Returns whether the data is bytes or one valid JSON value, and warns if it is neither. Text is
 * batched into one JSON array with other requests, so invalid JSON would corrupt the whole batch.
 */
function isSendable(data: unknown, call: string, list: Memberlist): boolean {
  if (data instanceof Uint8Array || /array$/i.test(kindOf(data))) return true
  if (typeof data === 'string' && parseArray(Buffer.from(`[${data}]`), 0, 1)) return true
  calls.warn(
    `${call}: Nothing was sent. The content must be { form: 1, data } with bytes as data, and must not be a promise.`,
    list.internal.mistakes,
  )
  return false
}

function ignore(): void {
  // `MemberLinks` subscribes to no topics, so the callbacks for published messages have nothing to
  // do.
}
