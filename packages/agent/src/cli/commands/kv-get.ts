import type { IncomingHttpHeaders } from 'node:http'
import { bytesJson } from '../../contract/bytes-json.ts'
import { versionOfTag } from '../../contract/entity-tag.ts'
import { printable } from '../../output/printable.ts'
import { allowIncomplete, keyOperand, keyPath } from '../client/kv-key.ts'
import { clientCommand } from './command.ts'

export const kvGet = clientCommand({
  description:
    'Prints the value byte for byte. On a terminal, control characters are shown as escapes. With -o json you also get its version, and who wrote it when.',
  operands: [keyOperand],
  flags: { allowIncomplete },
  examples: [
    ['hearsay kv get config/web > web.json', 'save the value to a file, unchanged'],
    ['hearsay kv get config/web -o json', 'print JSON, with the version and the writer'],
  ],
  run: async ({ client, operands: [key = ''], output, values: { output: asked } }) => {
    const contentTypes = ['application/octet-stream']
    const incoming = await client.open({ path: keyPath(key), contentTypes })
    const value = await client.read(incoming)
    if (asked !== undefined && asked !== 'table') {
      output.answer({ key, ...aboutValue(incoming.headers), value: bytesJson(value) }, [])
    } else if (output.isTerminal) output.lines(value.toString('utf8').split('\n').map(printable))
    else output.bytes(value)
  },
})

function aboutValue(headers: IncomingHttpHeaders) {
  const text = (name: string) => String(headers[name] ?? '')
  return {
    version: versionOfTag(text('etag')),
    origin: decodeURIComponent(text('hearsay-origin')),
    modifiedAt: text('hearsay-modified-at'),
    ...('hearsay-expires-at' in headers && { expiresAt: text('hearsay-expires-at') }),
  }
}
