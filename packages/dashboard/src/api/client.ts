import { ApiProblem, problemOfError, problemOfResponse } from './problem.ts'

export interface ClientOptions {
  /** The page's address. Calls are relative to it, so a proxy may serve the page under a path. */
  readonly base: string
  readonly fetch: typeof fetch
  readonly token: () => string | undefined
  /** Called when the agent requires a token, or rejects the one that was sent. */
  readonly onUnauthorized?: () => void
  /** Called after each successful call, with whether its token may only read. */
  readonly onAccess: (isReadToken: boolean) => void
}

export interface CallOptions {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: BodyInit | undefined
  readonly signal?: AbortSignal | undefined
  /** How long to wait for the response headers. 0 means no limit. */
  readonly timeoutMs?: number
}

const defaultTimeoutMs = 10_000

/** Calls the agent's API. Every failure is an ApiProblem, except when the caller aborts. */
export class Client {
  private readonly options: ClientOptions

  constructor(options: ClientOptions) {
    this.options = options
  }

  async call(path: string, options: CallOptions = {}): Promise<Response> {
    const { base, fetch, token } = this.options
    const { method = 'GET', body, signal, timeoutMs = defaultTimeoutMs } = options
    const given = token()
    const headers = {
      ...options.headers,
      ...(given !== undefined && { authorization: `Bearer ${given}` }),
    }
    const late = new AbortController()
    const timer = timeoutMs > 0 ? setTimeout(() => late.abort(timedOut()), timeoutMs) : undefined
    const either = signal === undefined ? late.signal : AbortSignal.any([late.signal, signal])
    try {
      const init = { method, headers, body: body ?? null, signal: either }
      const response = await fetch(new URL(path, base), { ...init, cache: 'no-store' })
      // A late response to an earlier token says nothing about the present one.
      if (given === token()) this.reportAccess(response)
      if (response.ok) return response
      throw await problemOfResponse(response, method !== 'GET')
    } catch (error) {
      if (signal?.aborted === true) throw error
      throw problemOfError(error)
    } finally {
      clearTimeout(timer)
    }
  }

  async json<Answer>(path: string, options?: CallOptions): Promise<Answer> {
    return await jsonOf<Answer>(await this.call(path, options))
  }

  private reportAccess({ headers, ok, status }: Response): void {
    if (status === 401) this.options.onUnauthorized?.()
    else if (ok) this.options.onAccess(headers.get('hearsay-access') === 'read')
  }
}

export async function jsonOf<Answer>(response: Response): Promise<Answer> {
  try {
    return (await response.json()) as Answer
  } catch (error) {
    throw new ApiProblem(0, 'UNREADABLE', String(error))
  }
}

function timedOut(): DOMException {
  return new DOMException('The agent did not answer in time.', 'TimeoutError')
}

export function jsonBody(value: unknown): CallOptions {
  return { headers: { 'content-type': 'application/json' }, body: JSON.stringify(value) }
}
