import { randomBytes } from 'node:crypto'
import { commonFlags } from '../../configuration/common-flags.ts'
import { choice } from '../../configuration/flag.ts'
import { keyId, keyText } from '../../configuration/key.ts'
import { command } from './command.ts'

export const keygen = command({
  description:
    'Prints only the key, so you can put it into a variable or a file; -o json adds its id. Needs no agent.',
  flags: {
    ...commonFlags,
    bytes: choice('N', 'length of the key', ['16', '24', '32'], '32'),
  },
  examples: [
    ['hearsay keygen', 'a key for AES-256'],
    ['hearsay keygen --bytes 16 -o json', 'a key for AES-128, with its id'],
  ],
  run: ({ output, values }) => {
    const key = Uint8Array.from(randomBytes(Number(values.bytes)))
    const text = keyText(key)
    if (values.output === undefined) output.line(text)
    else output.answer({ key: text, id: keyId(key), bytes: key.length }, [text])
  },
})
