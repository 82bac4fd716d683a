/**
 * Returns the version in an entity tag. A proxy that compresses a response changes the tag: nginx
 * and HAProxy make it weak, and Apache appends the encoding. The version is still exact, so these
 * forms count even where HTTP asks for a strong tag. A tag may also lack its quotes, because our
 * JSON responses give versions without them.
 */
export function versionOfTag(tag: string): string {
  const text = tag.trim()
  return (/^(?:W\/)?"(.*)"$/.exec(text)?.[1] ?? text).replace(/-(?:gzip|br)$/, '')
}
