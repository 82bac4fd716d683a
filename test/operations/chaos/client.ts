import { setTimeout as sleep } from 'node:timers/promises'
import type { Generator } from '@hearsay/virtual'
import { contentOf, type Ledger, type Line } from './ledger.ts'
import type { Member } from './world/member.ts'
import type { World } from './world/world.ts'

/** Longer than a member waits for the others' confirmations. */
const PATIENCE_MS = 4_000
const SHARED_KEYS = 12
/** Now and then many writes at once. */
const AT_ONCE = [1, 1, 1, 1, 1, 1, 1, 40]

/** Somebody told something that is not so. */
export type Complain = (text: string) => void

/** One user of one agent: writes, deletes, and believes what it is told, until told to stop. */
export async function useMember(
  { ledger, members }: World,
  member: Member,
  draws: Generator,
  disprove: Complain,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    const deeds = Array.from({ length: draws.pick(AT_ONCE) }, async () => {
      const line = await (draws.chance(0.3) ? changeShared : writeOnce)(member, ledger, draws)
      const acks = Math.min(draws.pick([0, 0, 1, 2]), members.length - 1)
      return write(member, ledger, line, acks, draws)
    })
    const [line] = await Promise.all(deeds)
    if (line !== undefined) await lookAtHolders(line, members, disprove)
    await sleep(draws.between(20, 120))
  }
}

/** A key that nobody else ever writes: it must be there in the end, whatever else happens. */
function writeOnce(member: Member, ledger: Ledger, draws: Generator): Line {
  const ttlMs = draws.pick([0, 0, 0, 3_600_000, 60_000, Math.round(draws.between(5_000, 40_000))])
  const key = `${ttlMs === 0 ? 'once' : 'lease'}/${ledger.lines.length + 1}`
  return ledger.begin({ key, member: member.name, isDelete: false, ttlMs })
}

/** A key that all fight about: overwritten, deleted, written again. */
async function changeShared(member: Member, ledger: Ledger, draws: Generator): Promise<Line> {
  const key = `shared/${draws.below(SHARED_KEYS)}`
  const isDelete = draws.chance(0.3)
  const ttlMs = !isDelete && draws.chance(0.3) ? 20_000 : 0
  const { life } = member
  const { version } = await member.api.call('GET', `/v1/kv/${key}`, PATIENCE_MS)
  const before = life === member.life ? version : undefined
  return ledger.begin({ key, member: member.name, isDelete, ttlMs, before })
}

async function write(
  { api }: Member,
  ledger: Ledger,
  line: Line,
  acks: number,
  draws: Generator,
): Promise<Line> {
  const bytes = draws.chance(0.01) ? 200_000 : draws.pick([20, 20, 20, 200, 2_000])
  const query = new URLSearchParams({
    ...(acks > 0 && { acks: `${acks}` }),
    ...(line.ttlMs > 0 && { ttl: `${line.ttlMs}ms` }),
  })
  const path = `/v1/kv/${line.key}?${query.toString()}`
  const answer = line.isDelete
    ? await api.call('DELETE', path, PATIENCE_MS)
    : await api.call('PUT', path, PATIENCE_MS, contentOf(line, bytes))
  ledger.answered(line, answer)
  return line
}

/** Whoever confirmed a write has it, or one that won over it, as long as its disk stays. */
async function lookAtHolders(
  line: Line,
  members: readonly Member[],
  disprove: Complain,
): Promise<void> {
  if (line.isDelete || line.key.startsWith('shared/') || line.ttlMs > 0) return
  for (const { name, api } of members.filter(({ name }) => line.holders.has(name))) {
    const { status } = await api.call('GET', `/v1/kv/${line.key}`, PATIENCE_MS)
    if (status !== 404 || !line.holders.has(name)) continue
    disprove(`${line.member} said that ${name} has ${line.key}, and ${name} has not`)
  }
}
