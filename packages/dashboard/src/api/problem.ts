import { objectOf } from '../logic/json.ts'

interface Circumstances {
  /** Whether the request would have changed something. */
  readonly isWrite?: boolean
  /** The members that did not answer the agent in time. */
  readonly awaited?: readonly string[]
}

/**
 * The error of a failed API call. It has the fields of the agent's `application/problem+json`
 * response, or says why no response arrived.
 */
export class ApiProblem extends Error {
  override readonly name = 'ApiProblem'
  /** The HTTP status, or 0 if there was no response or its JSON could not be read. */
  readonly status: number
  readonly code: string
  readonly hint: string | undefined
  circumstances: Circumstances = {}
  /** When the call failed, by `performance.now`. */
  readonly failedAt = performance.now()

  constructor(status: number, code: string, detail: string, hint?: string) {
    super(detail)
    this.status = status
    this.code = code
    this.hint = hint
  }

  /** Whether no usable response arrived. The agent may still have carried out the request. */
  get isUnreachable(): boolean {
    return this.status === 0
  }

  /** Whether the agent was away: nothing answered, or a proxy reported that in its place. */
  get isOutage(): boolean {
    return this.isUnreachable || /^HTTP_50[234]$/.test(this.code)
  }
}

/** A mistake that the page explains in its own words, without an error code. */
export class Mistake extends Error {
  override readonly name = 'Mistake'
}

/** Whether a write was refused because its target exists, or has another version. */
export function isConflict(error: unknown): boolean {
  return error instanceof ApiProblem && error.status === 412
}

export function isMissingKey(error: unknown): boolean {
  return error instanceof ApiProblem && error.code === 'ERR_KV_UNKNOWN_KEY'
}

/** Reads the error from a failed response, which may come from a proxy instead of the agent. */
export async function problemOfResponse(response: Response, isWrite = false): Promise<ApiProblem> {
  const { status, statusText } = response
  const text = await response.text().catch(() => '')
  const json = objectOf(text) ?? {}
  const field = (name: string): string | undefined => {
    const value = json[name]
    return typeof value === 'string' ? value : undefined
  }
  const plain = text.length > 0 && text.length < 300 && !text.includes('<') ? text : statusText
  const problem = new ApiProblem(
    status,
    field('code') ?? `HTTP_${status}`,
    field('detail') ?? (plain || `HTTP ${status}`),
    field('hint'),
  )
  const { awaited } = json
  problem.circumstances = { isWrite, awaited: Array.isArray(awaited) ? awaited.map(String) : [] }
  return problem
}

export function problemOfError(error: unknown): ApiProblem {
  if (error instanceof ApiProblem) return error
  const isTimeout = error instanceof DOMException && error.name === 'TimeoutError'
  return new ApiProblem(0, isTimeout ? 'TIMEOUT' : 'UNREACHABLE', String(error))
}
