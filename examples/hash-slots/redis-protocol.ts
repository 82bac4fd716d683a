// The subset of Redis' protocol that this example needs. Keys and values may be any bytes, so every
// string is Latin-1, with one character for each byte.
import type { Socket } from 'node:net'

export type Reply = string | number | null | Error | { readonly status: string } | readonly Reply[]

const MAX_COMMAND_BYTES = 256 * 1_024

/** Answers a client's commands in order. */
export function serve(
  socket: Socket,
  answer: (command: readonly string[]) => Promise<Reply>,
): void {
  let waiting = ''
  let last: Promise<unknown> = Promise.resolve()
  let version = 2

  async function respond(command: readonly string[]): Promise<string> {
    const [name, wanted = String(version), ...options] = command
    if (name.toUpperCase() !== 'HELLO') {
      const reply = await answer(command).catch((error: unknown) => new Error(`ERR ${error}`))
      return encode(reply, version)
    }
    if (wanted !== '2' && wanted !== '3') return '-NOPROTO unsupported protocol version\r\n'
    if (options.length > 0) return '-ERR HELLO takes no options here\r\n'
    version = Number(wanted)
    const facts = encode(['server', 'hearsay', 'proto', version, 'mode', 'cluster'], version)
    // Version 3 wants a map of three pairs instead of a list of six.
    return version === 3 ? facts.replace('*6', '%3') : facts
  }

  socket.on('error', () => socket.destroy())
  socket.setEncoding('latin1').on('data', (text: string) => {
    waiting += text
    try {
      for (let read = readCommand(waiting); read !== undefined; read = readCommand(waiting)) {
        const { command, length } = read
        waiting = waiting.slice(length)
        last = last.then(async () => socket.write(await respond(command), 'latin1'))
      }
    } catch (error) {
      socket.removeAllListeners('data')
      last = last.then(() => socket.end(encode(error as Error, version)))
    }
  })
}

/** Parses the lines `*2 $3 GET $5 hello`. Returns undefined if the command is incomplete. */
function readCommand(text: string): { command: string[]; length: number } | undefined {
  let at = 0
  const number = (form: RegExp): number => {
    const end = text.indexOf('\r\n', at)
    if (end < 0 && text.length < at + 20) return Number.NaN
    const line = text.slice(at, end)
    if (!form.test(line)) throw new Error('ERR Protocol error: expected a list of strings')
    at = end + 2
    return Number(line.slice(1))
  }
  const command: string[] = []
  for (let left = number(/^\*[1-9]\d{0,9}$/); left > 0; left--) {
    const length = number(/^\$\d{1,10}$/)
    if (at + length > MAX_COMMAND_BYTES) throw new Error('ERR A command may have 256 KiB here')
    if (Number.isNaN(length) || text.length < at + length + 2) return undefined
    command.push(text.slice(at, at + length))
    at += length + 2
  }
  return at === 0 ? undefined : { command, length: at }
}

function encode(reply: Reply, version: number): string {
  if (reply === null) return version === 3 ? '_\r\n' : '$-1\r\n'
  if (typeof reply === 'number') return `:${reply}\r\n`
  if (typeof reply === 'string') return `$${reply.length}\r\n${reply}\r\n`
  if (reply instanceof Error) return `-${reply.message.replace(/[\r\n]/g, ' ')}\r\n`
  if ('status' in reply) return `+${reply.status}\r\n`
  return `*${reply.length}\r\n${reply.map((each) => encode(each, version)).join('')}`
}
