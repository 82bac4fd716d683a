import { ageText } from '@hearsay/input/duration'
import { addressText } from '../../configuration/address.ts'
import { demoRestart } from '../../contract/demo-restart.ts'
import type { MemberJson } from '../../contract/schemas.ts'
import { type Paint, stateCell } from '../../output/color.ts'
import { fit } from '../../output/printable.ts'
import { type Cell, tableLines } from '../../output/table.ts'
import type { ChildAgent } from './child-agent.ts'
import { demoPath } from './demo-topic.ts'
import { type SharedKey, sharedLine } from './shared-keys.ts'

export interface FrameInput {
  readonly children: readonly ChildAgent[]
  readonly reporter: ChildAgent | undefined
  readonly latest: readonly string[]
  readonly shared: readonly SharedKey[]
  readonly now: number
  readonly program: string
  readonly flags: readonly string[]
  readonly isStopping: boolean
  readonly platform: NodeJS.Platform
}

export interface FrameSize {
  readonly columns: number
  readonly rows: number
}

/**
 * Renders one frame of the live view, cut to fit `size`: the member table, the suggested commands,
 * the demo keys and the latest events.
 */
export function frameLines(input: FrameInput, size: FrameSize, paint: Paint): string[] {
  const table = tableLines(headings, memberRows(input), { paint, width: size.columns - 2 })
  const hints = hintLines(input, size.columns - 2, paint).slice(0, Math.max(1, size.rows - 4))
  // The table gets the rows that remain after the hints, two blank lines and one line for the
  // cursor.
  const room = Math.max(2, size.rows - hints.length - 3)
  const shownTable =
    table.length <= room
      ? table
      : [...table.slice(0, room - 1), paint('dim', `… and ${table.length - room + 1} more`)]
  const left = size.rows - shownTable.length - hints.length - 4
  const shared = left > input.shared.length ? input.shared.map(sharedLine) : []
  const leftForLatest = left - block(shared).length
  const latest = leftForLatest > 0 ? input.latest.slice(-Math.min(leftForLatest, 6)) : []
  const texts = [...block(shared), ...block(latest)].map((line) => fit(line, size.columns - 2))
  return [...shownTable, '', ...hints, ...texts].map((line) => ` ${line}`)
}

function block(lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ['', ...lines]
}

const labelWidth = 11
const headings = ['NAME', 'STATE', 'FOR', 'GOSSIP', 'HTTP', 'PROCESS', 'HEARD BY']

function memberRows({ children, reporter, now }: FrameInput): Cell[][] {
  const running = children.filter((child) => child.isRunning)
  const row = (name: string, member?: MemberJson, child?: ChildAgent): Cell[] => {
    const state = member?.state ?? (child?.isRunning === true ? 'starting' : 'forgotten')
    // As in `hearsay top`, count the other agents that consider the member alive.
    const observers = running.filter((each) => each.name !== name)
    const hearing = observers.filter((each) => each.view.get(name)?.state === 'alive')
    return [
      name,
      stateCell(state),
      member?.since === undefined ? '' : ageText(now - Date.parse(member.since)),
      member === undefined ? (child?.ready?.gossip ?? '') : addressText(member.host, member.port),
      httpCell(child),
      processCell(child !== undefined && isReplaced(child, reporter) ? undefined : child),
      member === undefined || state === 'left' ? '' : `${hearing.length} of ${observers.length}`,
    ]
  }
  const view = new Map(reporter?.view)
  const own = children.map((child) => row(child.name, view.get(child.name), child))
  for (const { name } of children) view.delete(name)
  return [...own, ...Array.from(view, ([name, member]) => row(name, member))]
}

/**
 * Returns the agent's HTTP address, shortened to `:PORT` if its host is the same as in the gossip
 * column.
 */
function httpCell(child: ChildAgent | undefined): string {
  if (child?.ready === undefined) return ''
  const { gossip, http } = child.ready
  const host = gossip.slice(0, gossip.lastIndexOf(':'))
  return http.startsWith(`${host}:`) ? http.slice(host.length) : http
}

/** Whether the user has started another process in place of an agent that has exited. */
function isReplaced({ name, exitedAt }: ChildAgent, reporter: ChildAgent | undefined): boolean {
  const member = reporter?.view.get(name)
  return member?.state === 'alive' && Date.parse(member.since ?? '') > exitedAt
}

type Program = Pick<FrameInput, 'program' | 'flags'>

/** The command that starts an agent with the settings of the demo. */
export function agentCommand({ program, flags }: Program): string {
  return [program, 'agent', ...flags].join(' ')
}

/** The command that starts an agent again. There is none if no agent is left for it to join. */
export function restartCommand(
  program: Program,
  { ready }: ChildAgent,
  reporter: ChildAgent | undefined,
): string | undefined {
  const join = reporter?.ready?.gossip
  return ready && join && demoRestart(agentCommand(program), ready, join)
}

/** Shows how to restart the first agent that is down. The command is too long for one line. */
function restartHints(input: FrameInput, width: number): (readonly [string, string])[] {
  const { children, reporter, platform } = input
  const down = children.find((child) => !child.isRunning && !isReplaced(child, reporter))
  const command = down && restartCommand(input, down, reporter)
  if (command === undefined) return []
  // PowerShell continues a line with a backtick.
  const continued = platform === 'win32' ? ' `' : ' \\'
  const lines: string[] = []
  for (const flag of command.split(/ (?=--)/)) {
    const longer = `${lines.at(-1)} ${flag}`
    if (lines.length > 0 && longer.length + continued.length <= width) lines.splice(-1, 1, longer)
    else lines.push(flag)
  }
  return lines.map((line, index) => [
    index === 0 ? 'Restart' : '',
    index < lines.length - 1 ? line + continued : line,
  ])
}

function processCell(child: ChildAgent | undefined): Cell {
  if (child === undefined) return 'not ours'
  if (child.exit === undefined) return String(child.pid ?? '')
  const { code, signal } = child.exit
  return { text: signal === null ? `ended, code ${code}` : `killed ${signal}`, hue: 'red' }
}

function hintLines(input: FrameInput, width: number, paint: Paint): string[] {
  const { children, reporter, flags, isStopping } = input
  if (isStopping) return ['Stopping all agents …']
  const ready = reporter?.ready
  const victim = children.findLast((child) => child.isRunning && child !== reporter) ?? reporter
  if (ready === undefined) {
    const isStarting = children.some(({ isRunning }) => isRunning)
    return [paint('dim', isStarting ? 'Starting the agents …' : 'No agent runs.')]
  }
  const other = children.findLast(({ isRunning }) => isRunning)?.ready?.http ?? ready.http
  // The Windows commands avoid nested quotes, which cmd and PowerShell treat differently.
  const [kill, curl, quote, data] =
    input.platform === 'win32'
      ? ['taskkill /F /PID', 'curl.exe', '"', '42']
      : ['kill -9', 'curl', "'", `'"hi"'`]
  const example = `npm run example key-value -- --members ${ready.gossip} --port 4100`
  const hints: readonly (readonly [string, string])[] = [
    ...restartHints(input, width - labelWidth),
    ['Kill one', `${kill} ${victim?.pid ?? ''}`],
    ['Add one', `${agentCommand(input)} --join ${ready.gossip}`],
    ...(flags.includes('go-example') ? [['Example', example] as const] : []),
    ['Dashboard', `http://${ready.http}/`],
    ['Publish', `${curl} http://${other}${demoPath} -d ${data}`],
    ['Write', `${curl} ${quote}http://${ready.http}/add?key=foo&val=bar${quote}`],
    ['Read', `${curl} ${quote}http://${other}/get?key=foo${quote}`],
    ['Stop all', 'Ctrl-C'],
  ]
  return hints.map(([what, how]) => {
    const label = what.padEnd(labelWidth)
    return `${paint('bold', label)}${fit(how, width - label.length)}`
  })
}
