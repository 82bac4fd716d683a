/**
 * The variables for `go`. With an empty cache it compiles its standard library too, which takes a
 * third less time without optimisation. All builds need the same flags to share that work.
 */
export const QUICK_GO = {
  CGO_ENABLED: '0',
  GOFLAGS: `${process.env['GOFLAGS'] ?? ''} '-gcflags=all=-N -l -dwarf=false' -ldflags=-s`,
  GOGC: '400',
}
