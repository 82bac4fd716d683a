import { describe, expect, it } from 'vitest'
import { commandAt } from '../../src/logic/command.ts'

describe('commandAt', () => {
  it.each([
    ['http://127.0.0.1:4001/#/now', ''],
    ['http://localhost:4001/', ''],
    ['http://127.0.0.1:4002/#/now', ' --http 127.0.0.1:4002'],
    ['http://10.0.0.5:4001/index.html', ' --http 10.0.0.5:4001'],
    ['http://agent.example/', ' --http http://agent.example'],
    ['https://example.com/hearsay/', ' --http https://example.com/hearsay'],
    ['http://[::1]:4002/', " --http '[::1]:4002'"],
  ])('names the agent of the page %s', (base, flag) => {
    expect(commandAt('hearsay keys list', base)).toBe(`hearsay keys list${flag}`)
  })

  it('puts the flag before the operands that follow --', () => {
    expect(commandAt('hearsay forget -- -b', 'http://a:1/')).toBe('hearsay forget --http a:1 -- -b')
  })

  it.each([
    'hearsay doctor --http b:2',
    'ssh b hearsay doctor',
    'kill -CONT 7',
    'hearsay agent --name node-3 --http 127.0.0.1:4003',
    'hearsay cluster --kv go-example',
  ])('leaves %s as it is', (command) => {
    expect(commandAt(command, 'http://a:1/')).toBe(command)
  })
})
