import { randomUUID } from 'node:crypto'
import pg from 'pg'
import { it } from 'vitest'
import type { Coordinator } from '../../../packages/toolkit/src/leases/store/coordinator.ts'
import { builtInStoreChecks } from '../../../packages/toolkit/test/coordinators/built-in-checks.ts'
import { defer } from '../../support/index.ts'

export const never = () => new AbortController().signal
export const unique = () => `a${randomUUID().slice(0, 8)}`
export const patiently = { timeout: 240_000, interval: 200 }
export const job = { name: 'job', holder: 'one', ttlMs: 600_000, ageMs: 0 }

/** A connection that is closed when the test ends. */
export async function connect(coordinator: Coordinator, app = unique(), warn = console.warn) {
  const connection = await coordinator.connect({ app, warn })
  defer(() => connection.close())
  return connection
}

/** On a slow machine `connect` stops waiting, and the first call meets the mistake. */
export async function firstClaim(coordinator: Coordinator) {
  return (await connect(coordinator)).leases.claim(job, never())
}

/** @param age makes an application's claims and leases older, in place of a real wait */
export function conforms(
  coordinator: () => Coordinator,
  slackMs = 0,
  age?: (app: string, durationMs: number) => Promise<unknown>,
) {
  const checks = builtInStoreChecks(async () => {
    const context = { app: unique(), warn: console.warn }
    const connections = await Promise.all([1, 2, 3].map(() => coordinator().connect(context)))
    return {
      stores: connections.map(({ leases }) => leases),
      slackMs,
      advance: age && ((durationMs) => age(context.app, durationMs)),
      close: () => Promise.all(connections.map((each) => each.close())),
    }
  })
  for (const { name, run } of checks) it.concurrent(name, run)
}

export async function openClient(url: string) {
  const client = new pg.Client(url).on('error', () => undefined)
  await client.connect()
  return client
}

export async function sql(url: string, text: string, ...values: unknown[]) {
  const client = await openClient(url)
  try {
    return (await client.query<Record<string, unknown>>(text, values)).rows
  } finally {
    await client.end()
  }
}

/** Returns the URL of an empty database on the same PostgreSQL. */
export async function newDatabaseAt(url: string) {
  const name = unique()
  await sql(url, `CREATE DATABASE ${name}`)
  return url.replace(/\w+$/, name)
}
