export function licensesOf(moduleIds: readonly string[], checkout: string): string
