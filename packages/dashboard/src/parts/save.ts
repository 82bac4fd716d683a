/** Saves content as a file. */
export function save(name: string, content: Blob): void {
  const link = document.createElement('a')
  link.href = URL.createObjectURL(content)
  link.download = name
  link.click()
  // Free the URL after 10 s, by which time the download has started.
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000)
}
