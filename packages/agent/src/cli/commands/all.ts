import type { AnyCommand, NamedCommand } from './command.ts'

type File = () => Promise<Readonly<Record<string, AnyCommand | CallableFunction>>>

const topics: File = () => import('./topics.ts')
const work: File = () => import('./work.ts')
const limit: File = () => import('./limit.ts')
const map: File = () => import('./map.ts')
const kvRead: File = () => import('./kv-read.ts')
const kvWrite: File = () => import('./kv-write.ts')
const messages: File = () => import('./messages.ts')
const membership: File = () => import('./membership.ts')
const keys: File = () => import('./keys.ts')
const sim: File = () => import('./sim.ts')

type Section = Readonly<Record<string, readonly [summary: string, file: File]>>

/**
 * All commands, grouped by heading in the order of `--help`. A command's file is imported on
 * demand, so that `hearsay members` does not load the simulator. The file must export the command
 * under its name in camel case, such as `kvGet` for `kv get`.
 */
const sections: Readonly<Record<string, Section>> = {
  'Run agents:': {
    agent: ['run a member of a cluster, with an HTTP API', () => import('./agent.ts')],
    cluster: [
      'run several agents on this machine and show what they do',
      () => import('./cluster.ts'),
    ],
    join: ['make an agent join other members', membership],
    leave: ['make an agent leave the cluster and exit', membership],
    forget: ['remove failed members that will not return', () => import('./forget.ts')],
  },
  'See the cluster and find problems:': {
    members: ['list the members that an agent knows', () => import('./members.ts')],
    doctor: ['diagnose the cluster, and suggest fixes', () => import('./doctor.ts')],
    top: ['watch the members and their problems live', () => import('./top.ts')],
    events: ["print the cluster's events as they happen", () => import('./events.ts')],
    ping: ['ping a member from an agent, and print the round trip', messages],
    inspect: ['decode gossip packets from a capture, a file or hex', () => import('./inspect.ts')],
  },
  'Keys and values:': {
    'kv get': ['print the value of a key', () => import('./kv-get.ts')],
    'kv put': ['write a key', kvWrite],
    'kv del': ['delete a key', kvWrite],
    'kv list': ['list keys, without their values', kvRead],
    'kv watch': ['print changes of one key, some keys, or all', kvRead],
    'kv apply': [
      'make the keys under a prefix equal to a JSON file',
      () => import('./kv-apply.ts'),
    ],
    'kv export': ['save all keys to a file', () => import('./kv-export.ts')],
    'kv import': ['write the keys of an exported file', () => import('./kv-import.ts')],
  },
  'Inspect an application:': {
    locks: ['list locks, with their holders and waiting calls', work],
    jobs: ['list the last runs of jobs, and where singletons run', work],
    objects: ['list where objects live, and which are stuck', work],
    'limit get': ['show how much a client has used of a rate limit', limit],
    'limit reset': ["reset a client's rate limit", limit],
    'map list': ['list the keys and values of a map', map],
    'map get': ['print one value of a map', map],
    'map set': ['set a key of a map', map],
    'map del': ['delete a key of a map', map],
    topics: ['list the busiest topics, with messages per second', work],
  },
  'Send and receive messages:': {
    pub: ['publish a message on a topic', topics],
    sub: ['subscribe to a topic and print its messages', topics],
    ask: ['send a request to a process and print its answer', topics],
    broadcast: ['gossip a message to some of the members', messages],
    send: ['send a message to one member', messages],
  },
  'Encrypt gossip:': {
    'keys list': ['list the gossip keys of an agent by their ids', keys],
    'keys add': ['add a gossip key, for decryption only', keys],
    'keys use': ['encrypt with a gossip key from now on', keys],
    'keys remove': ['remove a gossip key that no longer encrypts', keys],
    keygen: ['generate a gossip key', () => import('./keygen.ts')],
  },
  'Other tools:': {
    sim: ['simulate a cluster: what will these settings do with N members?', sim],
    'sim list': ['list the scenarios, and the question that each answers', sim],
    'sim replay': [
      'repeat runs exactly, and show what led to a failed check',
      () => import('./sim-replay.ts'),
    ],
    completion: [
      'print a completion script for a shell',
      async () => {
        const { completionOf } = await import('./completion.ts')
        return { completion: completionOf(loadCommands, groups) }
      },
    ],
  },
}

export const commands = Object.entries(sections).flatMap(([heading, section]) =>
  Object.entries(section).map(([name, [summary, file]]) => ({ name, summary, heading, file })),
)

/**
 * Loads the commands whose names match the first words of a command line. Without `words`, it loads
 * all commands.
 */
export async function loadCommands(words?: readonly string[]): Promise<NamedCommand[]> {
  const [first = '', second = ''] = words ?? []
  const exact = `${first} ${second}`
  const isExact = commands.some(({ name }) => name === exact)
  const isMeant = (name: string): boolean =>
    isExact ? name === first || name === exact : name.split(' ')[0] === first
  const loaded = commands.map(async ({ name, summary, file }) => {
    if (words !== undefined && !isMeant(name)) return []
    const exported = name.replace(/ (\w)/, (_, letter: string) => letter.toUpperCase())
    const command = (await file())[exported]
    if (typeof command !== 'object') throw new Error(`No file exports ${exported}.`)
    return [{ name, summary, ...command }]
  })
  return (await Promise.all(loaded)).flat()
}

interface Group {
  readonly summary: string
  readonly examples: AnyCommand['examples']
  /**
   * The read-only subcommand to suggest when the user forgets to type one. The first item is for
   * one operand, and the second for two. With `['list', 'get']`, `hearsay map flags` suggests
   * `list`, and `hearsay map flags checkout` suggests `get`.
   */
  readonly guesses?: readonly ('get' | 'list' | undefined)[]
}

export const groups: Readonly<Record<string, Group>> = {
  limit: {
    summary: "the application's rate limits: get, reset",
    guesses: [undefined, 'get'],
    examples: [
      ['hearsay limit get logins 203.0.113.7', 'show why this client is refused'],
      ['hearsay limit reset logins 203.0.113.7', 'unblock the client'],
    ],
  },
  map: {
    summary: "the application's maps: list, get, set, del",
    guesses: ['list', 'get'],
    examples: [
      ['hearsay map list flags', 'the keys and values of cluster.map("flags")'],
      ['hearsay map set flags checkout false', 'change a value in every process'],
    ],
  },
  kv: {
    summary: 'the keys that all agents share: get, put, del, list, watch, apply, export, import',
    guesses: ['get'],
    examples: [
      ['hearsay kv put greeting hello', 'write a key on the agent at 127.0.0.1:4001'],
      ['hearsay kv get greeting --http 127.0.0.1:4002', 'read the key on another agent'],
    ],
  },
  keys: {
    summary: 'change the gossip keys of a running agent: list, add, use, remove',
    examples: [
      ['hearsay keys list', 'the keys of the agent at 127.0.0.1:4001, by their ids'],
      ['hearsay keygen | hearsay keys add -', 'add a new key; the old key still encrypts'],
    ],
  },
}
