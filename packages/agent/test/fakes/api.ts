import { onTestFinished } from 'vitest'
import { Agent } from '../../src/daemon/agent.ts'
import type { DataDirectory } from '../../src/daemon/disk/data-directory.ts'
import { EventLog } from '../../src/daemon/events/event-log.ts'
import { App } from '../../src/daemon/http/app.ts'
import { PageFiles } from '../../src/daemon/http/page/page-files.ts'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { createLog } from '../../src/daemon/logging/log.ts'
import { Keys } from '../../src/daemon/network/keys.ts'
import { plain } from '../../src/output/color.ts'
import { ask } from './ask.ts'
import { FakeCluster } from './fake-cluster.ts'
import { FakeInspector } from './fake-inspector.ts'
import { FakeMemberlist } from './fake-memberlist.ts'
import { FakeSink } from './fake-process-io.ts'
import { FakeStore } from './fake-store.ts'

export interface ApiOptions {
  readonly joinAddresses?: readonly string[]
  readonly isVisitor?: boolean
  readonly list?: FakeMemberlist
  readonly store?: FakeStore
  readonly data?: DataDirectory
  readonly storeMode?: 'disk' | 'memory' | 'read-only' | 'none'
  readonly token?: string
  readonly readToken?: string
  readonly metricsToken?: string
  readonly corsOrigins?: readonly string[]
  /** Folder of the built dashboard. */
  readonly page?: string
  /** The flags, as `GET /v1/config` reports them. */
  readonly values?: readonly object[]
}

/** The whole API over a member without a network, for one test. */
export function apiOf(options: ApiOptions = {}) {
  const api = openApi(options)
  onTestFinished(api.close)
  return api
}

/** What the API says of itself, to name tests after. */
export async function description(): Promise<unknown> {
  const { call, close } = openApi()
  try {
    return await (await call('GET', '/openapi.json')).json()
  } finally {
    await close()
  }
}

function openApi(options: ApiOptions = {}) {
  const { list = new FakeMemberlist(), store = new FakeStore() } = options
  const cluster = new FakeCluster()
  const inspector = new FakeInspector()
  const { token, readToken, metricsToken } = options
  const stderr = new FakeSink()
  const log = createLog(stderr, { logLevel: 'info', logFormat: 'text' }, plain)
  const events = new EventLog()
  const state = { leaves: 0 }
  const onLeaveAsked = () => {
    state.leaves++
  }
  const keys = new Keys(list.keyring, () => {})
  const agent = new Agent({
    list,
    store,
    events,
    keys,
    log,
    data: options.data,
    cluster,
    node: cluster.node,
    inspector,
    peers: cluster.peers,
    forgetFailedMs: Number.POSITIVE_INFINITY,
    joinAddresses: options.joinAddresses,
    isVisitor: options.isVisitor === true,
    narratesEvents: true,
    onLeaveAsked,
  })
  agent.announceReady('127.0.0.1:7946', '127.0.0.1:4001')
  const { answer } = new App({
    agent,
    token,
    readToken,
    metricsToken,
    corsOrigins: options.corsOrigins ?? [],
    page: new PageFiles(options.page),
    report: {
      store: options.storeMode ?? 'memory',
      values: options.values ?? [
        { name: 'token', value: '(hidden)', source: 'flag', label: '--token' },
      ],
      settings: [],
    },
  })
  let listening: Promise<HttpServer> | undefined
  /** A request over the network, to a server that is opened for the first one. */
  const call = async (method: string, path: string, init: RequestInit = {}) => {
    listening ??= HttpServer.listen({ host: '127.0.0.1', port: 0 }, answer)
    const headers = { host: '127.0.0.1:4001', ...init.headers }
    return ask((await listening).bound.port, method, path, { ...init, headers })
  }
  const close = async () => {
    agent[Symbol.dispose]()
    await (await listening)?.[Symbol.asyncDispose]()
  }
  return {
    agent,
    answer,
    call,
    close,
    cluster,
    events,
    history: agent.history,
    inspector,
    list,
    state,
    stderr,
    store,
  }
}
