import { expect, test } from 'vitest'
import { run } from '../commands/run.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'

test('An agent that gets SIGTERM during startup stops without becoming ready or joining', async () => {
  const io = fakeProcessIo({ interrupted: AbortSignal.abort(new Error('SIGTERM')) })
  const places = ['--bind', '127.0.0.1:0', '--http', '127.0.0.1:0', '--join', '127.0.0.1:1']
  await expect(run(['agent', ...places, '-o', 'ndjson'], io)).rejects.toThrow('SIGTERM')
  expect(io.stdout.text).toBe('')
})
