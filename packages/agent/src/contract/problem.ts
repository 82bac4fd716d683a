import { type ProblemCode, translations } from './problem-codes.ts'

interface More {
  readonly status?: number
  readonly hint?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly extra?: Readonly<Record<string, unknown>>
}

/** An error of the API: thrown anywhere in a handler, answered as `application/problem+json`. */
export class HttpProblem extends Error {
  override readonly name = 'HttpProblem'
  readonly status: number
  readonly code: ProblemCode
  readonly hint: string
  readonly headers: More['headers']
  readonly extra: More['extra']

  /** @param more where it differs from what its code usually means */
  constructor(code: ProblemCode, detail: string, more: More = {}) {
    super(detail)
    const [status, hint] = translations[code]
    this.status = more.status ?? status
    this.code = code
    this.hint = more.hint ?? hint
    this.headers = { ...(this.status === 503 && { 'retry-after': '5' }), ...more.headers }
    this.extra = more.extra
  }
}
