export function rootManifest(): Readonly<Record<string, unknown>>
