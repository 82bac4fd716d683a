// `doctor` during a rolling upgrade: either release's command line against either agent.
import { expect, it } from 'vitest'
import { hearsayOf, Process, startAgent, until } from '../../support/index.ts'
import { buildLastRelease } from './release.ts'

async function doctor(hearsay, agent) {
  const command = new Process([...hearsay, 'doctor', '--http', agent.http, '--output', 'table'])
  return [await command.ended, command.lines[0]]
}

async function viewOf(agent) {
  return await (await agent.fetch('/v1/view')).json()
}

it('doctor works in a cluster with members of the last release', async () => {
  const [older, current] = [hearsayOf(await buildLastRelease()), hearsayOf()]
  const [old, withNotice, withVerdict] = await Promise.all([
    startAgent(['--name', 'old'], { hearsay: older }),
    startAgent(['--name', 'new', '--join', '127.0.0.1:1']),
    startAgent(['--name', 'mistyped']),
  ])
  const body = JSON.stringify({ addresses: [old.http] })
  const headers = { 'content-type': 'application/json' }
  await withVerdict.fetch('/v1/join', { method: 'POST', headers, body })
  await until('a verdict', async () => (await viewOf(withVerdict)).verdicts.length === 1)
  await until('a notice', async () => (await viewOf(withNotice)).notices.length === 1)
  expect(await Promise.all([doctor(older, withVerdict), doctor(older, withNotice)])).toEqual([
    [1, expect.stringContaining('mistyped has reached none of the join addresses')],
    [0, expect.stringContaining('new has reached none of the join addresses')],
  ])

  await new Process([...current, 'join', old.gossip, '--http', withNotice.http]).ended
  for (const agent of [old, withNotice]) {
    await until('both agents report, and are ready', async () => {
      const { sees, notices = [] } = await viewOf(agent)
      return Object.keys(sees).length === 2 && notices.length === 0
    })
  }
  expect(await Promise.all([doctor(current, old), doctor(older, withNotice)])).toEqual([
    [0, 'All 2 members are heard.'],
    [0, 'All 2 members are heard.'],
  ])
})
