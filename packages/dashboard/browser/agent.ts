import { Agent as AgentProcess } from '../../../test/support/agent.ts'

/** Failures are noticed soon, but a suspect has time enough to be seen. */
const quick = [
  ...['--profile', 'local', '--log-level', 'error'],
  ...['--set', 'probeIntervalMs=400', '--set', 'probeTimeoutMs=300'],
  ...['--set', 'suspicionMultiplier=12', '--set', 'gossipIntervalMs=50'],
]

/** A `hearsay agent` process. */
export class Agent extends AgentProcess {
  readonly flags: readonly string[]

  private constructor(name: string, flags: readonly string[]) {
    super(['--name', name, ...quick, ...flags], { name })
    this.flags = flags
  }

  /** Runs one until it is ready. Its ports are free ones unless flags say otherwise. */
  static start(name: string, ...flags: string[]): Promise<Agent> {
    return new Agent(name, flags).ready()
  }

  /** The same member again, at the same addresses. */
  restart(): Promise<Agent> {
    const places = ['--bind', this.gossip, '--http', this.http]
    return Agent.start(this.name, ...this.flags, ...places)
  }

  call(route: string, init: RequestInit = {}): Promise<Response> {
    return this.fetch(`/v1/${route}`, init)
  }
}

/** Agents that know each other. */
export class Cluster {
  agents: readonly Agent[] = []

  async start(names: readonly string[], ...flags: string[]): Promise<readonly Agent[]> {
    const [first = '', ...rest] = names
    const seed = await Agent.start(first, ...flags)
    this.agents = [seed]
    const others = rest.map((name) => Agent.start(name, '--join', seed.gossip, ...flags))
    this.agents = [seed, ...(await Promise.all(others))]
    return this.agents
  }

  add(agent: Agent): Agent {
    this.agents = [...this.agents, agent]
    return agent
  }

  async stop(): Promise<void> {
    await Promise.all(this.agents.map((agent) => agent.kill()))
  }
}
