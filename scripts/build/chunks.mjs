// This is JavaScript because an install from a git URL builds below node_modules, where Node strips
// no types.

/**
 * Returns rolldown's `codeSplitting` option that merges the chunks which are loaded together anyway.
 * Rolldown makes a chunk for each combination of entry points that share code, and Node needs as
 * long to find and open a file as to compile several kilobytes.
 * @param chunks the output without that option
 * @param names chunks whose imports become one chunk each. An import that several of them share goes
 * to the first, so list first the ones that must stay cheap to load.
 */
export function mergingImports(chunks, names) {
  const groups = names.map((name, index) => {
    const importer = chunks.find((chunk) => chunk.name === name)
    if (importer === undefined) throw new Error(`The build has no chunk named ${name}.`)
    const modules = new Set(importsOf(importer, chunks).flatMap(({ moduleIds }) => moduleIds))
    return {
      name: `${name}-imports`,
      test: (id) => modules.has(id),
      priority: names.length - index,
    }
  })
  return { groups }
}

/** The chunks that loading a chunk loads too, directly or not. */
function importsOf(importer, chunks) {
  const loaded = new Set([importer])
  for (const { imports } of loaded) {
    for (const chunk of chunks) if (imports.includes(chunk.fileName)) loaded.add(chunk)
  }
  return [...loaded].slice(1)
}
