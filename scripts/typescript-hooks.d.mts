/** The source of every entry point, relative to this folder, by the name that imports it. */
export const sources: ReadonlyMap<string, string>
