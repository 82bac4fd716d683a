import { existsSync } from 'node:fs'
import { decodeText, readInputFile } from '@hearsay/input'
import { Keyring } from '@hearsay/memberlist'
import { readPort } from '../../configuration/address.ts'
import { commonFlags } from '../../configuration/common-flags.ts'
import { choice, repeated, single } from '../../configuration/flag.ts'
import { readKey } from '../../configuration/key.ts'
import { pathOperand } from '../../configuration/path.ts'
import { exitCodes, usageFailure } from '../../failure.ts'
import { bytesFromHex, captureInputs, type InspectInput, textInputs } from '../inspect/inputs.ts'
import { inspect as inspectBytes } from '../inspect/inspect.ts'
import { channels } from '../inspect/inspection.ts'
import { inspectionLines } from '../inspect/lines.ts'
import { command, type Invocation } from './command.ts'
import { readAll } from './input.ts'

/**
 * The maximum size of an input. A text input is read into one JavaScript string, which holds at
 * most about 512 MiB.
 */
const MAX_INPUT_BYTES = 500 * 1_048_576

const flags = {
  ...commonFlags,
  channel: choice('WHERE', 'the channel on which the bytes were captured', channels, 'packet'),
  key: repeated('K', 'gossip key to decrypt with, in base64 or hex', readKey, { secret: true }),
  label: single('L', 'cluster label, if the bytes do not start with it', (text) => text),
  onlyPort: repeated('N', 'only traffic to or from this port', readPort),
}

export const inspect = command({
  description:
    'Takes hex lines, JSON lines with a "hex" field (and their own channel, key and label), or a pcap, of up to 500 MiB. Exits with 1 if something could not be decoded.',
  operands: [{ form: '[input...]', meaning: 'hexadecimal digits, a file, or - for stdin' }],
  flags,
  examples: [
    ['hearsay inspect 0082a44e6f6465a16ba55365714e6f01', 'a ping'],
    [
      'hearsay inspect --only-port 7946 capture.pcap',
      'decode only the gossip in a tcpdump capture',
    ],
  ],
  streams: () => true,
  run: async (invocation) => {
    const { output } = invocation
    const shown: object[] = []
    let number = 0
    let isBad = false
    for await (const input of inputsOf(invocation)) {
      const { bytes, channel, keys, label, seen } = input
      const result = inspectBytes(bytes, { channel, keys, label })
      isBad ||= result.messages.some(({ type }) => type === 'error')
      number++
      if (output.format === 'ndjson') output.json({ ...result, ...seen })
      else if (output.format === 'json') shown.push({ ...result, ...seen })
      else output.lines(inspectionLines(result, number, input, output.paint))
    }
    if (output.format === 'json') output.answer(shown, [])
    return isBad ? exitCodes.failed : exitCodes.done
  },
})

async function* inputsOf({
  operands,
  output,
  io: { stdin },
  values,
}: Invocation<typeof flags>): AsyncGenerator<InspectInput> {
  const { channel, key, label, onlyPort } = values
  const defaults = { channel, keys: new Keyring(key), label }
  if (operands.length === 0 && stdin.isTTY === true) {
    throw usageFailure('There is no input. Give hexadecimal digits, a file, or - for stdin.')
  }
  for (const operand of operands.length === 0 ? ['-'] : operands) {
    const hex = operand === '-' ? undefined : bytesFromHex(operand)
    if (hex !== undefined) {
      yield { ...defaults, bytes: hex }
      continue
    }
    const source = operand === '-' ? 'stdin' : operand
    const content =
      operand === '-' ? await readAll(stdin, MAX_INPUT_BYTES) : readInput(pathOperand(operand))
    const capture = captureInputs(content, source, defaults, onlyPort)
    for (const note of capture?.notes ?? []) output.narrate(note)
    yield* capture?.inputs ?? textInputs(decodeText(content, source), source, defaults)
  }
}

function readInput(path: string): Uint8Array {
  if (!existsSync(path)) {
    throw usageFailure(`"${path}" is neither hexadecimal digits, two for each byte, nor a file.`)
  }
  return readInputFile(path, MAX_INPUT_BYTES)
}
