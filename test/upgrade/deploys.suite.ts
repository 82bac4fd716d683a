// Rolling deploys from the last release to this checkout and back.
import { it } from 'vitest'
import { startPostgres } from '../support/index.ts'
import { agents, applications, deploy, inEveryOrder, thereAndBack } from './deploy.ts'

it.concurrent('deploys an application whose peers decide', () =>
  deploy(applications({ locks: true }), '0.2', inEveryOrder('0.2')))

it.concurrent('deploys an application whose coordinator decides', async () => {
  const { url } = await startPostgres()
  await deploy(applications({ locks: true, postgresUrl: url }), '0.2', thereAndBack('0.2'))
})

it.concurrent.each([true, false])('deploys agents (with disks: %s)', (hasDisks) =>
  deploy(agents({ hasDisks }), '0.2', thereAndBack('0.2')),
)
