import { type Logger as Pino, pino } from 'pino'
import type { AgentConfiguration } from '../../configuration/agent-configuration.ts'
import type { Hue, Paint } from '../../output/color.ts'
import { jsonText, printable } from '../../output/printable.ts'
import type { Sink } from '../../output/streams.ts'

export type Log = Pino

/**
 * The maximum number of bytes that are buffered while stderr is not being read. Further log lines
 * are dropped.
 */
const maxWaitingBytes = 1_048_576

/**
 * Creates the agent's logger, which writes readable lines to stderr, or pino's JSON for log
 * collectors.
 */
export function createLog(
  stderr: Sink,
  { logFormat, logLevel: level }: Pick<AgentConfiguration, 'logFormat' | 'logLevel'>,
  paint: Paint,
): Log {
  const write = (line: string) => {
    if (stderr.writableLength > maxWaitingBytes) return
    stderr.write(logFormat === 'json' ? `${jsonText(JSON.parse(line))}\n` : textLine(line, paint))
  }
  const options = { level, base: null, timestamp: pino.stdTimeFunctions.isoTime }
  return pino({ ...options, formatters: { level: (label) => ({ level: label }) } }, { write })
}

const hues: Readonly<Record<string, Hue>> = { warn: 'yellow', error: 'red', debug: 'dim' }

/** Formats one of pino's JSON lines as `12:00:01.250 warn  message  (key=value …)`. */
function textLine(line: string, paint: Paint): string {
  const { time, level, msg, ...others } = JSON.parse(line) as Record<string, unknown>
  const clock = paint('dim', String(time).slice(11, 23))
  const name = String(level).padEnd(5)
  const fields = Object.entries(others).map(([key, value]) => `${key}=${fieldText(value)}`)
  const tail = fields.length === 0 ? '' : paint('dim', `  (${fields.join(' ')})`)
  const hue = hues[String(level)]
  return `${clock} ${hue === undefined ? name : paint(hue, name)} ${printable(String(msg))}${tail}\n`
}

function fieldText(value: unknown): string {
  return printable(typeof value === 'string' ? value : JSON.stringify(value))
}
