import assert from 'node:assert/strict'
import { alertmanagerFraming } from '../../src/transport/tcp/alertmanager-framing.ts'
import { dskitFraming } from '../../src/transport/tcp/dskit-framing.ts'
import { snappyDecompress } from '../../src/wire/snappy.ts'

export const framings = { alertmanagerFraming, dskitFraming }

/** For `npm run fuzz`: both framings, and snappy. */
export const framingTarget = {
  samples: [
    ...Object.values(framings).flatMap((framing) => [
      framing.streamPreamble,
      framing.encode(Buffer.from('packet'), { host: '::1', port: 7946 }),
    ]),
    Buffer.from('0f0461620102' + '0e0300' + '0f01000000' + 'f00063', 'hex'),
  ],
  check(bytes) {
    for (const framing of Object.values(framings)) {
      const frame = framing.decode(bytes, true)
      if (typeof frame === 'object') assert.ok(frame.length > 0 && frame.length <= bytes.length)
    }
    assert.ok(snappyDecompress(bytes, 64).length <= 64)
  },
}
