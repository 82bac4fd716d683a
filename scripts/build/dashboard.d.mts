export function buildDashboard(options?: { readonly force?: boolean }): Promise<void>
