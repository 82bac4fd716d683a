import type { KvErrorCode } from '@hearsay/kv'
import type { ErrorCode } from '@hearsay/memberlist'
import type { ErrorCode as ClusterErrorCode } from 'hearsay'

const seeApi = 'GET /openapi.json describes the parameters and body of each route.'

/** The status and hint for each error code that the agent adds to those of our libraries. */
const ownProblems = {
  ERR_BODY: [400, seeApi],
  ERR_CONDITION: [412, 'Read GET /v1/self again, and retry with its current incarnation.'],
  ERR_ENCODING: [
    415,
    'Send the body uncompressed. To store compressed bytes as they are, omit the header.',
  ],
  ERR_FILE: [507, 'Make room on that disk or repair it.'],
  ERR_FOREIGN_HOST: [
    403,
    'Use an IP address, localhost or a name without a domain in the URL, or start the agent with HEARSAY_TOKEN.',
  ],
  ERR_FOREIGN_ORIGIN: [
    403,
    'Use the API from a program or from the pages that the agent serves, or start it with --cors-origin.',
  ],
  ERR_HANDOVER: [
    502,
    'Start the agent again with its --data-dir, so that the copy can finish. If it had none, check the keys, and import a backup. If the other member is full, raise its size limit first.',
  ],
  ERR_HEADER: [
    400,
    'Give If-Match with the version that the key should have, or If-None-Match: *.',
  ],
  ERR_INTERNAL: [500, "The agent's log says why. Please report it."],
  ERR_KV_UNKNOWN_KEY: [
    404,
    'GET /v1/kv (hearsay kv list) lists the keys. A key that was just written on another member may not have arrived yet.',
  ],
  ERR_METHOD: [405, seeApi],
  ERR_NOT_FAILED: [
    409,
    'To remove a running member, call POST /v1/leave (hearsay leave) on that member.',
  ],
  ERR_NOT_FOUND: [404, 'GET /openapi.json lists all calls.'],
  ERR_NO_STORE: [501, 'Ask another agent, or start this one with --kv native.'],
  ERR_QUERY: [400, seeApi],
  ERR_READ_ONLY_TOKEN: [403, "Use the agent's full token, which it was given as HEARSAY_TOKEN."],
  ERR_REQUEST: [400, 'Use HTTP/1.1. This port takes TLS only if the agent has --http-tls-cert.'],
  ERR_TLS_REQUIRED: [
    400,
    'For the commands, give --http https://HOST:PORT, and --ca-file if the authority is your own.',
  ],
  ERR_UNAUTHORIZED: [
    401,
    'Send "Authorization: Bearer TOKEN"; for the commands set HEARSAY_TOKEN.',
  ],
  ERR_UNKNOWN_VERSION: [
    404,
    'Write with PUT /v1/kv/{key}?trace on this member, and ask soon afterwards, because only recent traces are kept.',
  ],
} as const

export type ProblemCode = ErrorCode | ClusterErrorCode | KvErrorCode | keyof typeof ownProblems

/**
 * The HTTP status and the hint for the client, for every error code of the API and our packages.
 */
export const translations: Readonly<Record<ProblemCode, readonly [status: number, hint: string]>> =
  {
    ...ownProblems,
    ERR_ABORTED: [503, 'Try again later.'],
    ERR_ADDRESS: [400, 'Give HOST, HOST:PORT or NAME/HOST:PORT.'],
    ERR_ADDRESS_IN_USE: [500, 'Start the agent on another port.'],
    ERR_BIND: [500, 'Start the agent on an address of this machine.'],
    ERR_CLOSED: [503, 'The agent is leaving. Use another agent.'],
    ERR_CONFIG: [400, 'Correct the value.'],
    ERR_DATA: [
      400,
      'Send a value that JSON can represent, with less nesting. A number beyond 1.8e308 needs quotes.',
    ],
    ERR_DELEGATE: [500, "See the agent's log."],
    ERR_DISCOVERY: [500, "See the agent's log."],
    ERR_HANDLER: [500, 'The log of the member that was asked may say more.'],
    ERR_JOIN: [502, 'Check that a member runs there, and that it has the same label and keys.'],
    ERR_KEY: [400, 'Correct the key.'],
    ERR_MEMBER_GONE: [502, 'GET /v1/members (hearsay members) lists the current members.'],
    ERR_NAME: [400, 'Choose another name.'],
    ERR_NAME_TAKEN: [409, 'Start the agent with a unique --name.'],
    ERR_NO_HANDLER: [404, 'GET /v1/owners shows which members handle which requests.'],
    ERR_OVERLOAD: [503, 'Try again later.'],
    ERR_PROTOCOL: [502, 'Check that the peer has the same label and keys.'],
    ERR_LEASE_LOST: [409, "See the agent's log."],
    ERR_COORDINATOR: [409, "See the agent's log."],
    ERR_START: [500, "See the agent's log."],
    ERR_TIMEOUT: [
      504,
      'GET /v1/members (hearsay members) shows the state of the member. A request can have more time: ?timeout=60s (--timeout 60s).',
    ],
    ERR_TOO_LARGE: [413, 'Send less data, or split it into parts.'],
    ERR_UNKNOWN_MEMBER: [404, 'GET /v1/members (hearsay members) lists the names.'],
    ERR_UNREACHABLE: [502, 'GET /v1/members (hearsay members) shows the state of the member.'],

    ERR_KV_ABORTED: [503, 'Read the key to see whether it was written.'],
    ERR_KV_ACKS: [
      504,
      'The key is written and is still replicating. Read it at another agent, or ask for fewer acks.',
    ],
    ERR_KV_CLOSED: [503, 'The agent is shutting down. Use another agent.'],
    ERR_KV_CONDITION: [412, 'Read the key again, and decide whether the write is still needed.'],
    ERR_KV_FULL: [
      507,
      'Delete large keys, or start all agents with a larger --kv-max-bytes. A deleted key still takes some bytes for a day.',
    ],
    ERR_KV_INCOMPLETE: [
      503,
      'Try again, or ask another agent. `hearsay doctor` shows what is wrong.',
    ],
    ERR_KV_KEY: [
      400,
      'Use a key of 1 to 512 bytes of UTF-8. In the path, percent-encode it, except for slashes.',
    ],
    ERR_KV_OPTION: [400, seeApi],
    ERR_KV_OVERLOAD: [503, 'Try again after a moment.'],
    ERR_KV_STORAGE: [
      507,
      'Make room on the disk of its --data-dir, or repair it. The agent then takes writes again. Other agents may take the write.',
    ],
    ERR_KV_TIMEOUT: [
      503,
      'Try again. GET /v1/members (hearsay members) shows the state of each member, and `hearsay doctor` checks their links.',
    ],
    ERR_KV_TOO_LARGE: [413, 'Write a smaller value, or split it over several keys.'],
    ERR_KV_UNSUPPORTED: [501, 'Omit this option, or start the agents with --kv native.'],
  }
