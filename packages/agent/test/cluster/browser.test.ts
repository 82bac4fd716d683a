import { describe, expect, test } from 'vitest'
import { type DesktopContext, opensPage } from '../../src/cli/demo/browser.ts'

const desk = (more: Partial<DesktopContext> = {}): DesktopContext => ({
  environment: { DISPLAY: ':0' },
  isTerminal: true,
  platform: 'linux',
  ...more,
})

describe('Opening the dashboard in a browser', () => {
  test.each<DesktopContext>([
    desk(),
    desk({ environment: { WAYLAND_DISPLAY: 'wayland-0' } }),
    desk({ environment: {}, platform: 'darwin' }),
    desk({ environment: {}, platform: 'win32' }),
  ])('happens automatically on a local desktop: %j', (each) => {
    expect(opensPage('auto', each)).toBe(true)
    expect(opensPage('never', each)).toBe(false)
  })

  test.each<DesktopContext>([
    desk({ environment: {} }),
    desk({ environment: { DISPLAY: '' } }),
    desk({ isTerminal: false }),
    desk({ environment: { DISPLAY: ':0', CI: 'true' } }),
    desk({ environment: { DISPLAY: ':10', SSH_CONNECTION: '10.0.0.1 1 10.0.0.2 22' } }),
    desk({ environment: { SSH_TTY: '/dev/ttys001' }, platform: 'darwin' }),
  ])(
    'requires `--open always` if the command has no terminal or display, or if it runs in CI or over SSH: %j',
    (each) => {
      expect(opensPage('auto', each)).toBe(false)
      expect(opensPage('always', each)).toBe(true)
    },
  )
})
