export class Process {
  static go(threads?: number, prefix?: readonly string[]): Promise<Process>
  static node(options?: object): Promise<Process>
  readonly pid: number
  call<Result = unknown>(operation: string, values?: object): Promise<Result>
  cpuUs(): Promise<number>
  stop(): Promise<void>
  kill(signal?: NodeJS.Signals): void
}
