import { DefaultReporter, type TestCase, type TestModule } from 'vitest/node'
import { FILTERS, tierOf } from './tags.ts'

const MARKED = 'marked as slow. `npm test -- NAME` runs whole files, and `npx vitest run` runs all.'

/** Lists only the files that fail, and ends with the reasons why tests were skipped. */
export class BriefReporter extends DefaultReporter {
  protected override printTestModule(file: TestModule): void {
    if (this.renderSucceed || file.state() === 'failed') super.printTestModule(file)
  }

  override onTestRunEnd(...run: Parameters<DefaultReporter['onTestRunEnd']>): void {
    super.onTestRunEnd(...run)
    const [files] = run
    const reasons = files.flatMap(({ children }) =>
      Array.from(children.allTests('skipped'), reasonOf),
    )
    for (const reason of new Set(reasons)) {
      const count = reasons.filter((each) => each === reason).length
      if (reason !== undefined) this.log(`${String(count).padStart(5)} skipped: ${reason}`)
    }
  }
}

function reasonOf(test: TestCase): string | undefined {
  const result = test.result()
  if (result.state === 'skipped' && result.note !== undefined) return result.note
  const { tagsFilter = [] } = test.project.config
  const isLeftOut = tagsFilter.includes(FILTERS.quick) && tierOf(test.tags) !== 'quick'
  return isLeftOut ? MARKED : undefined
}
