import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { z } from 'zod'

/**
 * How an agent was started. `doctor` uses this to suggest the right command, such as `systemctl
 * restart` or `docker restart`. `name` identifies the unit, pod or container. People run the
 * suggested commands, so it must be a plain word and never an option.
 */
export const launchSchema = z.object({
  by: z.enum(['systemd', 'kubernetes', 'container', 'hand']),
  name: z.string().regex(/^(?!-)[\w.@:-]{0,253}$/),
  namespace: z
    .string()
    .regex(/^[a-z\d][a-z\d-]{0,62}$/)
    .optional(),
  pid: z.int().positive(),
})
export type Launch = z.infer<typeof launchSchema>

/** Init programs that containers run as their first process, and that start the real program. */
const containerInit = /^(docker-init|tini|dumb-init|catatonit)/

export function detectLaunch({ env, pid, ppid } = process, read = readIfThere): Launch {
  const isMainProgram = pid === 1 || (ppid === 1 && containerInit.test(read('/proc/1/comm')))
  if (isMainProgram) {
    const name = hostname()
    if (env['KUBERNETES_SERVICE_HOST'] === undefined) return { by: 'container', name, pid }
    return { by: 'kubernetes', name, namespace: podNamespace(read), pid }
  }
  const [, unit] =
    /\/system\.slice\/(?:.*\/)?([\w.@:-]+)\.service$/m.exec(read('/proc/self/cgroup')) ?? []
  return unit === undefined ? { by: 'hand', name: '', pid } : { by: 'systemd', name: unit, pid }
}

/**
 * Returns the pod's Kubernetes namespace. If no service account is mounted, the namespace is taken
 * from the first DNS search domain.
 */
function podNamespace(read: typeof readIfThere): string | undefined {
  const mounted = read('/var/run/secrets/kubernetes.io/serviceaccount/namespace').trim()
  return mounted || /^search\s+([a-z\d-]+)\.svc\./m.exec(read('/etc/resolv.conf'))?.[1]
}

/**
 * Returns an empty string if the file cannot be read. Only Linux has the files that are read here.
 */
function readIfThere(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
