import { signal } from '@preact/signals'
import { Client } from '../api/client.ts'
import { openDialog } from './open-dialog.ts'

const tokenKey = 'hearsay.token'

/**
 * The sign-in state. `asked` means that the agent requires a token, and `wrong` that it rejected
 * the token that we sent.
 */
export type SignIn = 'none' | 'asked' | 'wrong'
export const signIn = signal<SignIn>('none')
/** Whether the token is asked for in a dialog, which leaves the page and its open dialog in place. */
export const isSigningIn = signal(false)
/** Whether the token in use may only read. The page then offers no change. */
export const isReadToken = signal(false)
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

const agent = {
  base: document.baseURI,
  fetch: (...request: Parameters<typeof fetch>) => fetch(...request),
}

export const client = new Client({
  ...agent,
  token: () => current,
  onUnauthorized: () => {
    signIn.value = current === undefined ? 'asked' : 'wrong'
    // A modal dialog would block the sign-in page.
    if (openDialog.value !== undefined) isSigningIn.value = true
  },
  onAccess: (mayOnlyRead) => {
    isReadToken.value = mayOnlyRead
  },
})

/**
 * Asks the agent what a token allows. The token in use stays, so a typing mistake signs nobody out.
 * @throws ApiProblem if the agent rejects the token
 */
export async function accessOf(token: string): Promise<'read' | 'write'> {
  let access: 'read' | 'write' = 'write'
  const onAccess = (mayOnlyRead: boolean): void => {
    if (mayOnlyRead) access = 'read'
  }
  await new Client({ ...agent, token: () => token, onAccess }).json('v1/self')
  return access
}
