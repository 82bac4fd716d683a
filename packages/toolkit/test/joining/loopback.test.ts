import { isLoopback } from '@hearsay/input'
import { describe, expect, it } from 'vitest'
import { clusterSettings } from '../../src/config/settings.ts'

describe('isLoopback', () => {
  it.each(['127.0.0.1', '127.1', '127.0.1.1:7946', 'localhost:1', '::1', '[::1]:7946'])(
    'is true for %s',
    (address) => expect(isLoopback(address)).toBe(true),
  )
  it.each(['127.example.test', '127.0.0.1.example.test:1', '127.0.0.1/10.0.0.5', '::12'])(
    'is false for %s',
    (address) => expect(isLoopback(address)).toBe(false),
  )
})

describe('A process without a key', () => {
  const settingsWith = (options) => () => clusterSettings({ app: 'shop', ...options }, {})

  it.each([
    { join: [], bind: { host: '127.example.test' } },
    { join: ['127.0.0.1.example.test'] },
    { join: ['127.0.0.1/192.0.2.1'] },
  ])('refuses %j, which only begins like a loopback address', (options) => {
    expect(settingsWith(options)).toThrow('is not a loopback address')
  })

  it.each(['a/127.0.0.1:1', '[127.0.0.1]:1', 'tcp://localhost'])('may join %s', (address) => {
    expect(settingsWith({ join: [address] })).not.toThrow()
  })
})
