import { signal } from '@preact/signals'
import { Client } from '../api/client.ts'

const tokenKey = 'hearsay.token'

/**
 * The sign-in state. `asked` means that the agent requires a token, and `wrong` that it rejected
 * the token that we sent.
 */
export type SignIn = 'none' | 'asked' | 'wrong'
export const signIn = signal<SignIn>('none')
/** Whether a token is stored, so that the user can sign out. */
export const hasToken = signal(readToken() !== undefined)

/**
 * Reads the token from session storage, which only this tab sees, and which is cleared when it
 * closes.
 */
function readToken(): string | undefined {
  try {
    return sessionStorage.getItem(tokenKey) ?? undefined
  } catch {
    return undefined
  }
}

export function useToken(token: string | undefined): void {
  try {
    if (token === undefined) sessionStorage.removeItem(tokenKey)
    else sessionStorage.setItem(tokenKey, token)
  } catch {
    // Without storage, the user must sign in again after a reload.
  }
  current = token
  hasToken.value = token !== undefined
}

let current = readToken()

export const client = new Client({
  base: document.baseURI,
  fetch: (...request) => fetch(...request),
  token: () => current,
  onUnauthorized: () => {
    signIn.value = current === undefined ? 'asked' : 'wrong'
  },
})
