import { limits, type Member, MemberlistError } from '@hearsay/memberlist'
import { bytesJson } from '../../../contract/bytes-json.ts'
import { HttpProblem } from '../../../contract/problem.ts'
import {
  acceptedSchema,
  dismissedSchema,
  memberSchema,
  membersSchema,
  pingSchema,
  reliableQuery,
  stateQuery,
} from '../../../contract/schemas.ts'
import { memberJson } from '../../events/member-json.ts'
import { type Route, route } from '../routing/route.ts'
import { hasTag } from '../server/reply.ts'
import type { AgentServices } from './agent-services.ts'

const bytes = { maxBytes: limits.userMessageBytes }

export function memberRoutes(agent: AgentServices): Route[] {
  const { list } = agent
  return [
    route({
      call: 'GET /v1/members',
      access: 'read',
      summary: 'All known members, including failed ones that were not dismissed',
      query: stateQuery,
      answer: { description: 'The members, by name', json: membersSchema },
      handle: ({ query }) =>
        agent.failures.members
          .filter((member) => query.state.has(member.state))
          .sort((a, b) => (a.name < b.name ? -1 : 1)),
    }),
    route({
      call: 'GET /v1/members/{name}',
      access: 'read',
      summary: 'One member',
      answer: { description: 'The member', json: memberSchema },
      handle: ({ parameters: { name = '' } }) => {
        const member = agent.failures.find(name)
        if (member === undefined) throw unknownMember(name)
        return member
      },
    }),
    route({
      call: 'DELETE /v1/members/{name}',
      access: 'write',
      summary:
        'Dismiss a member that is gone: no agent shows it or looks for it any more, until it comes back',
      answer: { description: 'This agent has dismissed the member', json: dismissedSchema },
      problems: { 409: 'The member has not failed' },
      handle: async ({ parameters: { name = '' } }) => {
        const dismissed = await agent.dismiss(name)
        if (dismissed !== undefined) return dismissed
        const member = agent.failures.find(name)
        if (member === undefined) {
          const detail = `No member is called "${name}", nor is that an unanswered address that a process waits for.`
          throw new HttpProblem('ERR_UNKNOWN_MEMBER', detail)
        }
        const detail = `"${name}" is ${member.state}; only a member that failed can be dismissed.`
        throw new HttpProblem('ERR_NOT_FAILED', detail)
      },
    }),
    route({
      call: 'POST /v1/members/{name}/messages',
      access: 'write',
      summary:
        'Send a message to one member: a packet on a best-effort basis, or reliably by stream',
      query: reliableQuery,
      body: bytes,
      answer: { status: 202, description: 'The message was sent', json: acceptedSchema },
      handle: async ({ parameters, query, bytes, client }) => {
        const member = known(agent, parameters['name'])
        if (query.reliable) await list.sendReliable(member, bytes, { signal: client.gone })
        else await list.send(member, bytes)
        return { bytes: bytes.length }
      },
    }),
    route({
      call: 'POST /v1/members/{name}/ping',
      access: 'read',
      summary: 'Ping one member now',
      answer: { description: 'The round-trip time, and the payload of the ack', json: pingSchema },
      handle: async ({ parameters, client }) => {
        const member = known(agent, parameters['name'])
        client.tookEffect()
        const { roundTripMs, payload } = await list.ping(member, { signal: client.gone })
        return { name: member.name, roundTripMs, payload: bytesJson(payload) }
      },
    }),
    route({
      call: 'GET /v1/self',
      access: 'read',
      summary: 'The member of this agent',
      answer: { description: 'The member', json: memberSchema },
      handle: () => memberJson(list.local),
    }),
    route({
      call: 'PUT /v1/self/meta',
      access: 'write',
      summary: 'Replace the metadata of this agent, or with --serf its tags, until it restarts',
      headers: { 'If-Match': 'The `incarnation` that GET /v1/self must still report' },
      body: { maxBytes: limits.metaBytes },
      answer: { description: 'The member with its new metadata', json: memberSchema },
      problems: { 412: 'The member has another incarnation; nothing was changed' },
      handle: async ({ bytes, client }) => {
        const ifMatch = client.header('if-match')
        const { incarnation } = list.local
        if (ifMatch !== undefined && !hasTag(ifMatch, String(incarnation))) {
          const detail = `This member's incarnation is now ${incarnation}, so its metadata may have changed. Nothing was saved.`
          throw new HttpProblem('ERR_CONDITION', detail)
        }
        await agent.updateMeta(bytes, 10_000).catch((error: unknown) => {
          // The new metadata is in effect, even if its broadcast did not finish in time.
          if (!(error instanceof MemberlistError) || error.code !== 'ERR_TIMEOUT') throw error
        })
        return memberJson(list.local)
      },
    }),
  ]
}

function known(agent: AgentServices, name = ''): Member {
  const member = agent.list.member(name)
  if (member !== undefined) return member
  const lost = agent.failures.find(name)
  if (lost === undefined) throw unknownMember(name)
  throw new HttpProblem('ERR_UNREACHABLE', `"${name}" failed and has not come back.`, {
    hint: 'GET /v1/view (hearsay doctor) says what is wrong with it.',
  })
}

function unknownMember(name: string): HttpProblem {
  return new HttpProblem('ERR_UNKNOWN_MEMBER', `No member is called "${name}".`)
}
