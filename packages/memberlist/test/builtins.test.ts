// @module-tag slow
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { ON_SOURCES } from '../../../test/support/process.ts'

const program = `
  const { Memberlist } = await import('${new URL('../src/index.ts', import.meta.url).href}')
  const member = await Memberlist.create({ name: 'a', bind: { host: '127.0.0.1', port: 0 } })
  await member.shutdown()
  console.log(JSON.stringify(process.moduleLoadList))`

it('creating a member loads neither TLS nor the DNS client', async () => {
  const flags = [...ON_SOURCES, '--input-type=module']
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '-e', program])
  const loaded = JSON.parse(stdout)
  expect(loaded).toContain('NativeModule dgram')
  expect(loaded).not.toContain('NativeModule tls')
  expect(loaded).not.toContain('NativeModule dns/promises')
})
