// Rolling deploys from the releases since 0.2 to this checkout and back.
import { describe, it } from 'vitest'
import { startPostgres } from '../../support/index.ts'
import { variants } from '../../support/variants.ts'
import { agents, applications, deploy, inEveryOrder, thereAndBack } from './deploy.ts'

describe.concurrent.each(
  variants(
    ['0.9', { locks: true, objects: true }],
    ['0.8', { locks: true, objects: true }],
    ['0.7', { locks: true, objects: true }],
    ['0.6', { locks: true, objects: true }],
    ['0.5', { locks: true, objects: true }],
    ['0.4', { locks: true, objects: true }],
    ['0.3', { locks: true, objects: true }],
    ['0.2', { locks: true }],
  ),
)('From %s, it', (release, features) => {
  it('deploys an application whose peers decide', () =>
    deploy(applications(features), release, inEveryOrder(release)))

  it('deploys an application whose coordinator decides', async () => {
    const { url } = await startPostgres()
    await deploy(applications({ ...features, postgresUrl: url }), release, thereAndBack(release))
  })

  it.each([true, false])('deploys agents (with disks: %s)', (hasDisks) =>
    deploy(agents({ hasDisks }), release, thereAndBack(release)),
  )
})
