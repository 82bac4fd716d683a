// What is typed of every package, as an application uses it.
import { type Change, type KeyValueStore, KvError, openNativeStore } from '@hearsay/kv'
import { type Member, Memberlist, MemberlistError } from '@hearsay/memberlist'
import { simulate } from '@hearsay/simulator'
import { joinCluster } from 'hearsay'
import { coordinator } from 'hearsay/node-cron'
import { ExpressStore } from 'hearsay/rate-limit'

export async function members(): Promise<readonly Member[]> {
  const list = await Memberlist.create({ bind: { host: '127.0.0.1' } })
  try {
    for await (const event of list.events()) if (event.type === 'join') return list.members
  } catch (error) {
    if (error instanceof MemberlistError && error.code === 'ERR_JOIN') return []
  }
  return list.members
}

export async function changes(store: KeyValueStore): Promise<Change | undefined> {
  for await (const change of store.watch({ prefix: 'user/' })) return change
  return undefined
}

export async function flags(): Promise<boolean | undefined> {
  const cluster = await joinCluster({ app: 'doors' })
  const map = cluster.map<{ on: boolean }>('flags')
  for (const [, { on }] of map) if (on) return true
  for await (const { data, from } of cluster.topic<number>('numbers')) return data > from.length
  return map.get('dark-mode')?.on
}

export const rest: readonly unknown[] = [
  KvError,
  openNativeStore,
  simulate,
  coordinator,
  ExpressStore,
]

export function addKey(list: Memberlist, base64: string): void {
  list.keyring?.add(base64)
}

export const roleOf = (member: Member): string => member.meta.toString('utf8')
