import { describe, expect, test } from 'vitest'
import { withClientFlags } from '../../src/cli/commands/suggested-commands.ts'

function completed(command: string): string {
  const view = { verdicts: [{ steps: [{ command }] }] }
  const resolved = { origins: { http: { source: 'flag' } } }
  const values = { caFile: 'ca.pem', config: ['client.json'], http: 'https://a:4002' }
  return withClientFlags(view, { resolved, values }).verdicts[0].steps[0].command
}

describe('withClientFlags', () => {
  test("adds the user's flags to a command that calls an agent", () => {
    expect(completed('hearsay keys list')).toBe(
      'hearsay keys list --http https://a:4002 --config client.json --ca-file ca.pem',
    )
  })

  test.for([
    'hearsay agent --name node-3 --bind 127.0.0.1:7948 --http 127.0.0.1:4003 --join 127.0.0.1:7946',
    'hearsay cluster --kv go-example',
  ])('adds no flag to a command that starts agents: %s', (command) => {
    expect(completed(command)).toBe(command)
  })
})
