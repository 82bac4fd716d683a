import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { installNpm, Process, temporaryFolder, until } from '../../support/index.ts'
import { program } from './neighbours.ts'

it.each([
  ['is skipped with the default kill timeout', [], true],
  ['applies with a longer kill timeout', ['--kill-timeout', '40000'], false],
])('under PM2 the shutdown hooks run, and delayMs %s', async (_, flags, isSkipped) => {
  const pm2 = join(await installNpm('pm2', 'pm2@7'), 'node_modules/pm2/bin/pm2')
  const home = temporaryFolder()
  // Without this file, PM2 checks for updates at its first start.
  writeFileSync(join(home, 'touch'), '0')
  const env = { PM2_HOME: home, PM2_DISABLE_VERSION_CHECK: 'true', SETUP: '{"delayMs":2000}' }
  const command = (...words: string[]) => new Process([process.execPath, pm2, ...words], { env })
  const daemon = command('start', program, '--no-daemon', ...flags)
  // PM2's own output lacks the lines that the program prints before PM2 begins to stream them.
  await daemon.printed('Continue to stream logs')
  const log = join(home, 'logs/neighbours-out.log')
  await until('the port', () => existsSync(log) && readFileSync(log, 'utf8').includes('"port"'))
  expect(await command('stop', 'all').ended).toBe(0)
  // PM2 closes its log files when the process exits, and can drop their last lines. Its own output
  // has all lines.
  await daemon.printed(/\|.*process tree killed/)
  const { output } = daemon
  expect(output).toContain('afterLeave')
  expect(output.includes('skips its delay')).toBe(isSkipped)
})
