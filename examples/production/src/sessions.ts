// Signed tokens, which every replica can check without the database.
import { createHmac, timingSafeEqual } from 'node:crypto'

const SESSION_MS = 24 * 60 * 60 * 1_000

export class Sessions {
  private readonly secret: string

  constructor(secret: string) {
    this.secret = secret
  }

  /** Returns a token that fits into an HTTP header. The name must have no dot. */
  open(user: string, endsAt = Date.now() + SESSION_MS): string {
    const claims = `${encodeURIComponent(user)}.${endsAt}`
    return `${claims}.${this.sign(claims)}`
  }

  userOf(token: unknown): string | undefined {
    if (typeof token !== 'string') return undefined
    const [user, endsAt, signature = ''] = token.split('.')
    const [given, expected] = [Buffer.from(signature), Buffer.from(this.sign(`${user}.${endsAt}`))]
    const isSigned = given.length === expected.length && timingSafeEqual(given, expected)
    return isSigned && Number(endsAt) > Date.now() ? decodeURIComponent(user) : undefined
  }

  private sign(claims: string): string {
    return createHmac('sha256', this.secret).update(claims).digest('base64url')
  }
}
