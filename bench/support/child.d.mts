export interface Child {
  readonly about: unknown
  call<Result = void>(operation: string, values?: object): Promise<Result>
  /** Like `call`, without an answer. */
  tell(operation: string, values: object): void
  end(): Promise<void>
}
export function startChild(program: string | URL, given: string[], env?: object): Promise<Child>
export function serve(operations: Record<string, (values: never) => unknown>, about?: unknown): void
export function nowMs(): number
export function cpuOf(children: readonly Child[]): Promise<number>
