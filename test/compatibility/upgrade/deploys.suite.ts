// Rolling deploys from the last release to this checkout and back.
import { describe, it } from 'vitest'
import { startPostgres } from '../../support/index.ts'
import { IS_ALL, variants } from '../../support/variants.ts'
import { agents, applications, deploy, inEveryOrder, thereAndBack } from './deploy.ts'

const rollouts = IS_ALL ? thereAndBack : thereAndBack.slice(0, 1)

describe.concurrent('A rolling deploy from the last release', () => {
  it('works for an application on one host, which moves from the vote to the file and back', () =>
    deploy(applications({ mayDiffer: true }), IS_ALL ? inEveryOrder : thereAndBack, true))

  it('works for an application with a coordinator', async () => {
    const { url } = await startPostgres()
    await deploy(applications({ postgresUrl: url }), rollouts)
  })

  it.each(variants(true, false))('works for agents (with disks: %s)', (hasDisks) =>
    deploy(agents({ hasDisks }), rollouts),
  )
})
