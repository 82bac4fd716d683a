// Rolling deploys from the release 0.1 to this checkout and back.
import { it } from 'vitest'
import { agents, applications, deploy, inEveryOrder, thereAndBack } from './deploy.ts'

it.concurrent('an application survives a rolling deploy from 0.1, even with three releases at once', () =>
  deploy(applications(), '0.1', [
    ...inEveryOrder('0.1'),
    { to: '0.2', slots: 'a' },
    { to: '0.3', slots: 'b' },
    { to: 'head', slots: 'cab' },
  ]))

it.concurrent.each([true, false])(
  'agents survive a rolling deploy from 0.1 (with disks: %s)',
  (hasDisks) => deploy(agents({ hasDisks }), '0.1', thereAndBack('0.1')),
)
