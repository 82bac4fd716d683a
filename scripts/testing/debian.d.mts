export function find(program: string): string | undefined
export function missing(program: string): string | false
export function install(...programs: string[]): Promise<string | undefined>
