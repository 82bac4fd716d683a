import { computed, signal } from '@preact/signals'
import { jsonBody } from '../api/client.ts'
import type { KeysAnswer } from '../api/types.ts'
import { client } from './session.ts'

const answer = signal<KeysAnswer | undefined>(undefined)

/** The member's gossip keys, with the primary key first. Empty if the member does not encrypt. */
export const gossipKeys = computed(() => answer.value?.keys)

/** The setting from which a restart would take other keys, because the agent cannot save these. */
export const outdatedSetting = computed(() => {
  const { keys = [], restartsWith } = answer.value ?? {}
  return restartsWith?.ids.join() === keys.map(({ id }) => id).join()
    ? undefined
    : restartsWith?.setting
})

export async function pollGossipKeys(signal: AbortSignal): Promise<void> {
  answer.value = await client.json<KeysAnswer>('v1/keys', { signal })
}

export type KeyChange = 'use' | 'remove'

export interface Affected {
  /** The members that the change would cut off, as far as they report their keys. */
  readonly cutOff: readonly string[]
  /** The members that are down, and may come back without the new key. */
  readonly down: readonly string[]
  /** The running members that have not reported their keys. */
  readonly unasked: readonly string[]
}

export async function affectedBy(change: KeyChange, id: string): Promise<Affected> {
  const { members = [], down = [], unasked = [] } = await client.json<KeysAnswer>('v1/keys?members')
  const cutOff = members
    .filter(({ ids }) => (change === 'use' ? !ids.includes(id) : ids[0] === id))
    .map(({ name }) => name)
  return { cutOff, down, unasked }
}

/** Adds a gossip key if it is new. With `primary`, the key also becomes the one that encrypts. */
export async function putGossipKey(key: string, primary: boolean): Promise<void> {
  await change('POST', { key, primary })
}

export async function removeGossipKey(key: string): Promise<void> {
  await change('DELETE', { key })
}

async function change(method: string, body: object): Promise<void> {
  answer.value = await client.json<KeysAnswer>('v1/keys', { ...jsonBody(body), method })
}

/** A random 256-bit key in base64. */
export function newGossipKey(): string {
  return btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))))
}
