import { type ProblemCode, translations } from './problem-codes.ts'

interface ProblemOptions {
  readonly status?: number
  readonly hint?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly extra?: Readonly<Record<string, unknown>>
}

/** An API error. A handler throws it, and the client receives it as `application/problem+json`. */
export class HttpProblem extends Error {
  override readonly name = 'HttpProblem'
  readonly status: number
  readonly code: ProblemCode
  readonly hint: string
  readonly headers: ProblemOptions['headers']
  readonly extra: ProblemOptions['extra']

  /** @param more overrides the code's usual status and hint, and adds headers or fields */
  constructor(code: ProblemCode, detail: string, more: ProblemOptions = {}) {
    super(detail)
    const [status, hint] = translations[code]
    this.status = more.status ?? status
    this.code = code
    this.hint = more.hint ?? hint
    this.headers = { ...(this.status === 503 && { 'retry-after': '5' }), ...more.headers }
    this.extra = more.extra
  }
}
