// Rolling deploys from the releases since 0.2 to this checkout and back.
import { describe, it } from 'vitest'
import { startPostgres } from '../../support/index.ts'
import { variants } from '../../support/variants.ts'
import { agents, applications, deploy, inEveryOrder, thereAndBack } from './deploy.ts'

describe.concurrent.each(
  variants(
    ['0.10', { locks: true, objects: true }],
    ['0.9', { locks: true, objects: true }],
    ['0.8', { locks: true, objects: true }],
    ['0.7', { locks: true, objects: true }],
    ['0.6', { locks: true, objects: true }],
    ['0.5', { locks: true, objects: true }],
    ['0.4', { locks: true, objects: true }],
    ['0.3', { locks: true, objects: true }],
    ['0.2', { locks: true }],
  ),
)('A rolling deploy from %s', (release, features) => {
  it('works for an application whose processes grant leases themselves', () =>
    deploy(applications(features), release, inEveryOrder(release)))

  it('works for an application with a coordinator', async () => {
    const { url } = await startPostgres()
    await deploy(applications({ ...features, postgresUrl: url }), release, thereAndBack(release))
  })

  it.each([true, false])('works for agents (with disks: %s)', (hasDisks) =>
    deploy(agents({ hasDisks }), release, thereAndBack(release)),
  )
})
