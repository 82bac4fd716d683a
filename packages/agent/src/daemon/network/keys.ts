import { Keyring } from '@hearsay/memberlist'
import type { AgentConfiguration } from '../../configuration/agent-configuration.ts'
import { keyId, keyText, readKey } from '../../configuration/key.ts'
import { readOr } from '../../configuration/refusal.ts'
import { HttpProblem } from '../../contract/problem.ts'
import type { KeysJson } from '../../contract/schemas.ts'
import { reasonOf } from '../../failure.ts'
import { startingKeys, writeKeyringFile } from '../disk/saved-keys.ts'
import type { Log } from '../logging/log.ts'
import { rateLimited } from '../logging/rate-limited.ts'

/** Loads the gossip keys at startup. Later changes are saved, if the agent has a file for them. */
export function openKeys(configuration: AgentConfiguration, log: Log): Keys {
  const { key: given, keySetting } = configuration
  const { keys: initial, saved, path, recordGiven } = startingKeys(configuration)
  if (initial.length === 0) return new Keys(undefined, () => {})
  const unused = overriddenKey(given, initial)
  if (unused !== undefined && !initial.map(keyId).includes(keyId(unused))) {
    log.warn(
      `The given key ${keyId(unused)} is not used, because the keys saved in ${path} override ${keySetting}. If this agent was down during a rotation, run \`hearsay keys use ${keyId(unused)}\`. If the saved keys are the newer ones, update ${keySetting}.`,
    )
  } else if (saved !== undefined && given.length > 0 && idsOf(saved) !== idsOf(given)) {
    log.warn(
      initial === saved
        ? `The agent uses the gossip keys [${idsOf(saved)}] in ${path}, although ${keySetting} has [${idsOf(given)}]. To finish a rotation, run \`hearsay keys use\` and \`hearsay keys remove\`.`
        : `${keySetting} has changed, so its gossip keys [${idsOf(given)}] replace the keys [${idsOf(saved)}] in ${path}.`,
    )
  }
  const write = (keys: readonly Uint8Array[]): void => {
    if (path !== undefined) writeKeyringFile(path, keys)
    // The record comes second. After a crash in between, the next start replaces the keys again.
    recordGiven()
  }
  try {
    if (initial === saved) recordGiven()
    else write(initial)
  } catch (error) {
    log.warn({ error: String(error) }, 'The gossip keys could not be saved.')
  }
  const logChange = changeLogger(initial, log)
  const save = (keys: readonly Uint8Array[]): void => {
    logChange(keys)
    write(keys)
  }
  const keys = new Keys(new Keyring(initial), save, unused)
  keys.path = path
  if (path === undefined) keys.restartsWith = { setting: keySetting, ids: given.map(keyId) }
  return keys
}

function idsOf(keys: readonly Uint8Array[]): string {
  return keys.map(keyId).join(', ')
}

/**
 * Returns the first given key that the saved keys keep from doing its job. The first key's job is to
 * encrypt, and that of the others is to decrypt.
 */
function overriddenKey(
  given: readonly Uint8Array[],
  saved: readonly Uint8Array[],
): Uint8Array | undefined {
  const ids = saved.map(keyId)
  return given.find((key, index) =>
    index === 0 ? ids[0] !== keyId(key) : !ids.includes(keyId(key)),
  )
}

/**
 * Returns a function that logs changes of the keyring. It is called whenever the keys are saved,
 * for example after a change through the HTTP API or from a Serf cluster.
 */
function changeLogger(initial: readonly Uint8Array[], log: Log): Keys['save'] {
  const write = rateLimited((text) => log.info(text))
  let before = idsOf(initial)
  return (keys) => {
    const ids = idsOf(keys)
    if (ids === before) return
    write(`The keyring changed from [${before}] to [${ids}]. The first key encrypts.`)
    before = ids
  }
}

/**
 * Manages the gossip keys of a running member. Changes take effect immediately, and are saved if
 * there is a keyring file.
 */
export class Keys {
  readonly keyring: Keyring | undefined
  readonly save: (keys: readonly Uint8Array[]) => void
  /** The file in which the keys are saved, if there is one. */
  path: string | undefined
  restartsWith: KeysJson['restartsWith']
  /** A given key that the saved keys override. Until it is used or removed, `use` takes its id. */
  private unused: Uint8Array | undefined

  constructor(
    keyring: Keyring | undefined,
    save: (keys: readonly Uint8Array[]) => void,
    unused?: Uint8Array,
  ) {
    this.keyring = keyring
    this.save = save
    this.unused = unused
  }

  get unusedId(): string | undefined {
    const id = this.unused && keyId(this.unused)
    // A Serf cluster changes the keyring without calling `add`.
    return id === this.list(false).keys.at(0)?.id ? undefined : id
  }

  list(reveal: boolean): KeysJson {
    const keys = this.keyring?.keys ?? []
    return {
      keys: keys.map((key, index) => ({
        id: keyId(key),
        bytes: key.length as 16 | 24 | 32,
        primary: index === 0,
        ...(reveal && { key: keyText(key) }),
      })),
      restartsWith: this.restartsWith,
    }
  }

  add(text: string, primary: boolean): void {
    const keyring = this.required()
    const given = primary && text === this.unusedId ? this.unused : undefined
    const key = given ?? this.find(keyring, text) ?? read(text)
    keyring.add(key)
    if (primary && keyId(key) === this.unusedId) this.unused = undefined
    if (primary) keyring.use(key)
    this.saveOrThrow(keyring.keys)
  }

  remove(text: string): void {
    const keyring = this.required()
    const key = this.find(keyring, text)
    if (key === undefined) throw unknown('There is no such key.')
    if (keyId(key) === keyId(keyring.keys[0] ?? key)) {
      throw new HttpProblem(
        'ERR_KEY',
        `Key ${keyId(key)} is the primary key, which encrypts outgoing messages.`,
        {
          status: 409,
          hint: 'Use another key first, on all members; then remove this one.',
        },
      )
    }
    if (keyId(key) === this.unusedId) this.unused = undefined
    keyring.remove(key)
    this.saveOrThrow(keyring.keys)
  }

  /**
   * Saves the keys. If that fails, it throws an error to tell the client that the change is active
   * but will be lost at the next restart.
   */
  private saveOrThrow(keys: readonly Uint8Array[]): void {
    try {
      this.save(keys)
    } catch (error) {
      const detail = `The change is in effect, but it is lost at the next restart: ${reasonOf(error)}`
      throw new HttpProblem('ERR_FILE', detail, {
        hint: 'Remove that cause, for example by freeing disk space. Then add any existing key again, which saves all keys.',
      })
    }
  }

  private required(): Keyring {
    if (this.keyring !== undefined) return this.keyring
    throw new HttpProblem('ERR_KEY', 'This member does not encrypt, so it has no keys.', {
      status: 409,
      hint: 'Start it with --key or --keyring-file.',
    })
  }

  private find(keyring: Keyring, text: string): Uint8Array | undefined {
    const byId = keyring.keys.find((key) => keyId(key) === text)
    if (byId !== undefined) return byId
    const id = keyId(read(text))
    return keyring.keys.find((key) => keyId(key) === id)
  }
}

function read(text: string): Uint8Array {
  // Sixteen hex digits are too short for a key in any encoding, so the user meant a key id.
  if (/^[0-9a-f]{16}$/.test(text)) throw unknown(`No key here has the id ${text}.`)
  return readOr(
    () => readKey(text),
    ({ got = 'no key', takes }) =>
      new HttpProblem('ERR_KEY', `Got ${got}; expected ${takes}.`, { hint: listed }),
  )
}

const listed = 'GET /v1/keys (hearsay keys list) lists the ids of all keys.'

function unknown(detail: string): HttpProblem {
  return new HttpProblem('ERR_KEY', detail, { status: 404, hint: listed })
}
