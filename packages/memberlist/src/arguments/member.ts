import { kindOf } from './shape.ts'

/**
 * Returns what is wrong if the value cannot be a member. Any object with `on` passes, since an
 * application may use a fake or a wrapper.
 */
export function notAMember(call: string, given: unknown): string | undefined {
  const { then, on, memberlist, internal } = Object(given) as Record<string, unknown>
  const needs = `${call} needs a Memberlist, but got`
  if (internal !== undefined) return undefined
  if (typeof then === 'function') return `${needs} a promise. Put \`await\` before \`create()\`.`
  if (memberlist !== undefined) return `${needs} a Serf. Pass \`serf.memberlist\`.`
  if (on !== undefined) return undefined
  // Without `await` before `Serf.create`, `serf.memberlist` is undefined.
  return `${needs} ${kindOf(given)}. Is \`await\` missing before \`create()\`?`
}
