import type { Member, MemberlistEvent } from '@hearsay/memberlist'
import { isVisitor } from 'hearsay/internal'
import { addressText } from '../../configuration/address.ts'
import { byteSizeText } from '../../configuration/byte-size.ts'
import type { JoinedJson } from '../../contract/schemas.ts'
import { reasonOf } from '../../failure.ts'
import type { Log } from '../logging/log.ts'
import { joinedJson } from './event-json.ts'

/** Writes cluster events to the log as sentences for operators. */
export class Narrator {
  /**
   * Whether the data directory is a copy of another agent's. The agent then does not try its saved
   * addresses, so the log line "No other member was found" would be misleading.
   */
  isCopy = false
  private readonly log: Log
  private readonly logsEvents: boolean

  /**
   * @param logsEvents whether to log membership events. It is false if they are already printed on
   * the same terminal.
   */
  constructor(log: Log, logsEvents: boolean) {
    this.log = log
    this.logsEvents = logsEvents
  }

  logEvent(event: MemberlistEvent): void {
    if (event.type === 'joined') this.joined(joinedJson(event.result), true)
    if (!this.logsEvents) return
    if (event.type === 'warning') this.log.warn({ code: event.code }, event.text)
    const [level, text] = sentenceOf(event) ?? []
    const isOfVisitor = 'member' in event && isVisitor(event.member.name)
    if (level !== undefined) this.log[isOfVisitor ? 'debug' : level](text)
  }

  joined({ addresses, reached, errors }: JoinedJson, isTriedAgain: boolean): void {
    for (const { address, code, detail } of errors) {
      this.log.warn({ code }, `Joining ${address} failed: ${detail}`)
    }
    if (reached === 0 && errors.length === 0) {
      if (!this.isCopy) this.log.info(`No other member was found at ${addresses.join(', ')} yet.`)
      return
    }
    const text = `${reached} of ${reached + errors.length} addresses could be joined.`
    if (reached === 0) {
      this.log.warn(isTriedAgain ? `${text} The agent keeps trying in the background.` : text)
    } else if (this.logsEvents) this.log.info(text)
  }

  storeFull(full: boolean, maxBytes: number): void {
    const bound = byteSizeText(maxBytes)
    if (!full) this.log.info(`The key/value store has room again. Its limit is ${bound}.`)
    else
      this.log.warn(
        `The key/value store is full: writes are refused, including writes from other members. Delete large keys, or start all agents with a --kv-max-bytes above ${bound}.`,
      )
  }

  leaveFailed(error: unknown): void {
    this.log.warn(`Some members may not know that this member left: ${reasonOf(error)}`)
  }
}

type Sentence = readonly [level: 'debug' | 'info' | 'warn' | 'error', text: string]

function sentenceOf(event: MemberlistEvent): Sentence | undefined {
  switch (event.type) {
    case 'join':
      return event.member.local ? undefined : ['info', `${who(event.member)} joined.`]
    case 'update':
      return ['debug', `${who(event.member)} changed.`]
    case 'suspect':
      return [
        'warn',
        `${who(event.member)} is suspected to have failed, according to ${event.from}.`,
      ]
    case 'alive':
      return ['info', `${who(event.member)} is no longer suspected.`]
    case 'fail':
      return ['warn', `${who(event.member)} failed, according to ${event.from}.`]
    case 'leave':
      return ['info', `${who(event.member)} left.`]
    case 'forget':
      return ['debug', `${who(event.member)} is forgotten.`]
    case 'message':
      return ['debug', `A message of ${event.bytes.length} bytes arrived by ${event.via}.`]
    case 'conflict': {
      const names = `${who(event.other)} uses the name of ${who(event.existing)}.`
      return ['error', `${names} Names must be unique; rename one of them.`]
    }
    case 'health':
      return ['debug', `Local health is ${event.score} (0 is best).`]
    case 'pause':
      return ['debug', `This process was paused for ${Math.round(event.pausedMs)} ms.`]
    default:
      return undefined
  }
}

function who(member: Member): string {
  return `${member.name} (${addressText(member.host, member.port)})`
}
