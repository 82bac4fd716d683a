const causes: ReadonlyMap<unknown, string> = new Map([
  [
    'EMFILE',
    'This process has no free file descriptor (EMFILE). Raise its limit (`ulimit -n`), or look for a leak of files or sockets.',
  ],
  [
    'ENFILE',
    'This machine has no free file descriptor (ENFILE). Raise `fs.file-max`, or find the process that holds them.',
  ],
  [
    'EADDRNOTAVAIL',
    'This machine has no free local port, or no address to connect from (EADDRNOTAVAIL). Check its open connections (`ss -s`) and its addresses.',
  ],
  ['ENOBUFS', 'This machine has no room for another socket (ENOBUFS). Check its open connections.'],
  ['ENOMEM', 'This machine has no memory for another socket (ENOMEM). Free some memory.'],
])

/**
 * Explains the system's error code of a failed connection, if the cause lies on this machine. Such
 * a failure says nothing about the peer.
 */
export function localFailure(code: unknown): string | undefined {
  return causes.get(code)
}
