// A visitor is a CLI command that found no agent to talk to, and therefore joins the cluster
// briefly itself. It holds no state, so its failure does no harm. Other members recognize a visitor
// only by its name.

/** @param id eight hexadecimal digits */
export function visitorName(id: string): string {
  return `visitor-${id}`
}

export function isVisitor(name: string): boolean {
  return /^visitor-[0-9a-f]{8}$/.test(name)
}
