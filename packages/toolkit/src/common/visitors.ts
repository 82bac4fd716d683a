// A visitor is a CLI command that found no agent and therefore joins the cluster briefly itself. It
// holds no state, so it does no harm if it stops responding or fails. As in release 0.4, visitors
// are recognized only by their name.

/** @param id eight hexadecimal digits */
export function visitorName(id: string): string {
  return `visitor-${id}`
}

export function isVisitor(name: string): boolean {
  return /^visitor-[0-9a-f]{8}$/.test(name)
}
