// Rolling deploys from the releases since 0.2 to this checkout and back.
import { describe, it } from 'vitest'
import { startPostgres } from '../../support/index.ts'
import { variants } from '../../support/variants.ts'
import { agents, applications, deploy, inEveryOrder, thereAndBack } from './deploy.ts'
import { releasesSince } from './release.ts'

describe.concurrent.each(variants(...releasesSince('0.2')))(
  'A rolling deploy from %s',
  (release) => {
    const features = { locks: true, objects: releasesSince('0.3').includes(release) }

    it('works for an application whose processes grant leases themselves', () =>
      deploy(applications(features), release, inEveryOrder(release)))

    it('works for an application with a coordinator', async () => {
      const { url } = await startPostgres()
      await deploy(applications({ ...features, postgresUrl: url }), release, thereAndBack(release))
    })

    it.each([true, false])('works for agents (with disks: %s)', (hasDisks) =>
      deploy(agents({ hasDisks }), release, thereAndBack(release)),
    )
  },
)
