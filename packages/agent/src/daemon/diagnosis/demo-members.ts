import { addressText, isLoopback } from '../../configuration/address.ts'
import { demoCommandVariable, demoRestart } from '../../contract/demo-restart.ts'
import type { MemberInfo } from './snapshot.ts'

/**
 * If this agent belongs to `hearsay cluster`, gives the demo's members their restart command. People
 * run that command, so this agent builds it, and does not take it from another member's report.
 */
export function withDemoRestarts(
  members: Map<string, MemberInfo>,
  self: string,
  command = process.env[demoCommandVariable],
): Map<string, MemberInfo> {
  const own = members.get(self)
  if (command === undefined || own === undefined) return members
  for (const [name, info] of members) {
    const { host, http, port } = info
    if (!/^node-\d+$/.test(name) || !isLoopback(host) || http === undefined) continue
    const agent = { name, gossip: addressText(host, port), http }
    const join = addressText(own.host, own.port)
    members.set(name, { ...info, demoRestart: demoRestart(command, agent, join) })
  }
  return members
}
