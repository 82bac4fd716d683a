import { hash, timingSafeEqual } from 'node:crypto'
import { HttpProblem } from '../../contract/problem.ts'
import type { Access } from './routing/route.ts'
import type { HttpExchange, RequestHead, TokenKind } from './server/exchange.ts'

export interface GivenTokens {
  readonly token?: string | undefined
  readonly readToken?: string | undefined
  readonly metricsToken?: string | undefined
}

/** The agent's bearer tokens, and what each of them may do. */
export class Tokens {
  private readonly digests: readonly { readonly kind: TokenKind; readonly digest: Buffer }[]

  constructor({ token, readToken, metricsToken }: GivenTokens) {
    const all = [
      ['full', token],
      ['read', readToken],
      ['metrics', metricsToken],
    ] as const
    this.digests = all.flatMap(([kind, text]) =>
      text === undefined ? [] : { kind, digest: digestOf(`Bearer ${text}`) },
    )
  }

  /** Whether requests need a token. A limited one counts, or its holder could just omit it. */
  get areRequired(): boolean {
    return this.digests.length > 0
  }

  /** Returns which token the request has. Each comparison takes constant time. */
  identify(head: RequestHead): TokenKind | undefined {
    const authorization = this.areRequired ? head.header('authorization') : undefined
    if (authorization === undefined) return undefined
    const given = digestOf(authorization.replace(/^bearer +/i, 'Bearer '))
    for (const { kind, digest } of this.digests) if (timingSafeEqual(given, digest)) return kind
    return undefined
  }

  /** @throws HttpProblem 401 or 403, if the request's token does not give this access */
  check(exchange: HttpExchange, access: Access): void {
    const { token } = exchange
    if (token === 'full' || access === 'open' || !this.areRequired) return
    if (token === undefined) {
      const isWrong = Boolean(exchange.header('authorization'))
      throw unauthorized(isWrong ? 'The bearer token is wrong.' : 'A bearer token is required.')
    }
    // The status is 401, so that the dashboard asks for another token.
    if (token === 'metrics' && access !== 'metrics') {
      throw unauthorized('The metrics token opens only /metrics.')
    }
    if (access === 'write') {
      throw new HttpProblem('ERR_READ_ONLY_TOKEN', 'This token may only read. Nothing was changed.')
    }
  }
}

function digestOf(text: string): Buffer {
  return hash('sha256', text, 'buffer')
}

function unauthorized(detail: string): HttpProblem {
  const headers = { 'www-authenticate': 'Bearer realm="hearsay"' }
  return new HttpProblem('ERR_UNAUTHORIZED', detail, { headers })
}
