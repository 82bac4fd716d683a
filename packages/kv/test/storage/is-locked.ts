import { execFileSync } from 'node:child_process'

/** Whether another process finds the LevelDB at this path locked. */
export function isLocked(path: string): boolean {
  const program = `new (require('classic-level').ClassicLevel)(process.argv[1]).open().catch(
    (error) => console.log(error.cause.code))`
  const output = execFileSync(process.execPath, ['-e', program, path], { cwd: import.meta.dirname })
  return output.includes('LEVEL_LOCKED')
}
