import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { z } from 'zod'

/**
 * How an agent was started, so that advice names a command that works there. The name is that of the
 * unit, pod or container. People copy it into commands, so it is a plain word and never an option.
 */
export const launchSchema = z.object({
  by: z.enum(['systemd', 'kubernetes', 'container', 'hand']),
  name: z.string().regex(/^(?!-)[\w.@:-]{0,253}$/),
  pid: z.int().positive(),
})
export type Launch = z.infer<typeof launchSchema>

/** Programs that containers run as their first process, to start the real one. */
const containerInit = /^(docker-init|tini|dumb-init|catatonit)/

export function detectLaunch(): Launch {
  const { env, pid, ppid } = process
  const isMainProgram = pid === 1 || (ppid === 1 && containerInit.test(read('/proc/1/comm')))
  if (isMainProgram) {
    const by = env['KUBERNETES_SERVICE_HOST'] === undefined ? 'container' : 'kubernetes'
    return { by, name: hostname(), pid }
  }
  const [, unit] =
    /\/system\.slice\/(?:.*\/)?([\w.@:-]+)\.service$/m.exec(read('/proc/self/cgroup')) ?? []
  return unit === undefined ? { by: 'hand', name: '', pid } : { by: 'systemd', name: unit, pid }
}

/** Only Linux has these files. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
