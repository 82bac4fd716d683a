import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import { it } from 'vitest'
import { defer, eventually, startAgent } from '../../../support/index.ts'
import { ChildMember } from './child-member.ts'
import { GoMember } from './go-member.ts'
import { NodeMember } from './node-member.ts'
import { Peer } from './peer.ts'
import { quick } from './settings.ts'

/**
 * Go's own complaints, and ours, that say nothing about bytes: a busy machine, a lost probe, a
 * goroutine of Go's that has yet to see that its member was shut down.
 */
const HARMLESS_LINES = [
  /Failed to send .*: use of closed network connection/,
  /Refuting a suspect message/,
  /Failed fallback (TCP )?ping: .*(i\/o timeout|deadline exceeded)/,
]
const HARMLESS_REJECTIONS = ['unexpected-ack']
const HARMLESS_WARNINGS = ['stalled']

/** Of Go and ours where a test says nothing else. */
const PUSH_PULL_MS = 30_000
const TIMEOUT_MS = 300_000

/** What a member that is gone, or cannot be reached, makes the others say. */
const LINES_OF_FAILURES = [
  /Failed fallback (TCP )?ping/,
  /Push\/Pull with .* failed/,
  /Refuting a dead message/,
  /Failed to send (gossip|UDP ping|UDP compound|indirect)/,
]

/**
 * A test with a cluster of its own. When the body is through, every Go member's log must be free of
 * errors and warnings, and every Node member must have refused nothing, but for what the body said
 * that it expects: so each test is also one of what both sides put on the wire.
 */
export function clusterTest(name, options, body = options) {
  it(name, { timeout: TIMEOUT_MS, ...(body === options ? {} : options) }, async () => {
    const cluster = new Cluster()
    defer((hasFailed) => hasFailed && console.log(cluster.report()))
    await body(cluster)
    await cluster.audit()
  })
}

export class Cluster {
  settings = quick
  members: (ChildMember | GoMember | NodeMember)[] = []
  private peers = new Map()
  private programs = []
  private lines = [...HARMLESS_LINES]
  private rejections = [...HARMLESS_REJECTIONS]
  private warnings = [...HARMLESS_WARNINGS]

  /** A member of ours for `node`, of the real memberlist for a release. */
  member(kind, name, options = {}) {
    return kind === 'node' ? this.node(name, options) : this.go(name, { release: kind, ...options })
  }

  /** @param options as `NodeMember.start`; `own: true` or a `host` give it its own process */
  async node(name, { own, host, ...options } = {}) {
    const all = this.complete(options, host)
    const member =
      own || host ? await ChildMember.start(name, all, host) : await NodeMember.start(name, all)
    defer(() => member.crash())
    this.members.push(member)
    return member
  }

  /** @param options as `GoMember.start`, `release`; `own: true` and `host` as above */
  async go(name, { release, own, host, ...options } = {}) {
    const peer = own || host ? await Peer.start(release, host) : await this.peer(release)
    const member = await GoMember.start(peer, name, this.complete(options, host))
    this.members.push(member)
    return member
  }

  /** A `hearsay agent` with these flags. */
  async agent(name, ...flags) {
    return this.audits(await startAgent(['--name', name, ...flags], { name }))
  }

  /** A `Process` whose lines are judged as those of Go members. */
  audits(program) {
    this.programs.push(program)
    return program
  }

  /**
   * All see exactly all, by name: at once by gossip, or by push/pull whom gossip misses by chance.
   * Go waits up to one interval at random before it begins its first.
   */
  async converged(members = this.members, timeoutMs = 2 * PUSH_PULL_MS + 10_000) {
    const all = members.map(({ name }) => name).sort()
    await eventually(
      'all see all',
      async () => {
        for (const member of members) assert.deepEqual(await this.namesSeenBy(member), all)
      },
      timeoutMs,
    )
  }

  /** For so long from now on nobody suspects anybody, or takes it for gone. */
  async isCalm(forMs) {
    const isVerdict = ({ type, line }) =>
      type === 'suspect' || type === 'gone' || /Suspect .* has failed/.test(line)
    const marks = this.members.map(({ log }) => log.events.length)
    await pause(forMs)
    for (const [index, { name, log }] of this.members.entries()) {
      const verdicts = log.filter(isVerdict, marks[index]).map(({ type, line }) => line ?? type)
      assert.deepEqual({ name, verdicts }, { name, verdicts: [] })
    }
  }

  async namesSeenBy(member) {
    const seen = await member.members()
    return seen.map(({ name }) => name).sort()
  }

  /** No packets and no streams between two members that were started with `filter: true`. */
  async cut(ones, others) {
    const addresses = (members) => members.map(({ address }) => address)
    for (const one of ones) await one.block(addresses(others))
    for (const other of others) await other.block(addresses(ones))
  }

  async mend(members = this.members) {
    for (const member of members) await member.block([])
  }

  /** Some members are about to be gone for others. */
  expectFailures() {
    this.lines.push(...LINES_OF_FAILURES)
    this.rejections.push('empty', 'truncated')
    this.warnings.push('exchange-failed')
  }

  /** A line of a Go log that this test is about. */
  expectLine(...patterns) {
    this.lines.push(...patterns)
  }

  /** Bytes that a Node member refuses in this test, and says so. */
  expectRejected(...reasons) {
    this.rejections.push(...reasons)
    this.warnings.push(...reasons)
  }

  expectWarning(...codes) {
    this.warnings.push(...codes)
  }

  async audit() {
    for (const program of this.programs) assert.deepEqual(this.complaints(program), [])
    for (const member of this.members) {
      if (member.kind === 'go') assert.deepEqual(this.complaints(member), [])
      else await this.auditNode(member)
    }
  }

  report() {
    return this.members
      .map(({ log, release, name }) => `--- ${release} ${name}\n${log.tail()}`)
      .join('\n')
  }

  private complete({ settings, ...options }, host) {
    const bind = host && { bind: { host: host.address, port: 7946 } }
    return { ...bind, ...options, settings: { ...this.settings, ...settings } }
  }

  private complaints({ output, name }) {
    return output
      .split('\n')
      .filter((line) => /\[(ERR|WARN)\]|level=(error|warn)/.test(line))
      .filter((line) => !this.lines.some((pattern) => pattern.test(line)))
      .map((line) => `${name}: ${line}`)
  }

  private async auditNode(member) {
    const warnings = member.log
      .filter(({ type, code }) => type === 'warning' && !this.warnings.includes(code))
      .map(({ code, text }) => `${member.name}: ${code}: ${text}`)
    assert.deepEqual(warnings, [])
    // A process that was killed has nothing more to say.
    const stats = await member.stats().catch(() => undefined)
    const rejected = Object.entries(stats?.rejected ?? {})
      .filter(([reason, count]) => count > 0 && !this.rejections.includes(reason))
      .map(([reason, count]) => `${member.name} refused ${String(count)}: ${reason}`)
    assert.deepEqual(rejected, [])
  }

  private peer(release) {
    let peer = this.peers.get(release)
    if (peer === undefined) {
      peer = Peer.start(release)
      this.peers.set(release, peer)
    }
    return peer
  }
}
