import { createServer } from 'node:http'
import { describe, expect, onTestFinished, test } from 'vitest'
import { keyId, readKey } from '../../src/configuration/key.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { run } from './run.ts'

const [OLD, NEW] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'))
const [oldId, newId] = [OLD, NEW].map((key) => keyId(readKey(key)))

/**
 * Runs `hearsay keys` against a fake agent, and returns the methods of its calls too.
 * @param refusal the error code with which the agent answers the question about the members
 */
async function keys(words, { own = [oldId], others = { b: [oldId] }, refusal, io, more } = {}) {
  const methods = []
  const server = createServer((request, response) => {
    if (request.url.startsWith('/v1/keys')) methods.push(request.method)
    if (request.method === 'GET' && refusal !== undefined) {
      response.writeHead(400, { 'content-type': 'application/problem+json' })
      const problem = { type: 'about:blank', title: 'Bad Request', status: 400, detail: 'Refused.' }
      response.end(JSON.stringify({ ...problem, code: refusal }))
      return
    }
    const keys = own.map((id, index) => ({ id, bytes: 32, primary: index === 0 }))
    const members = Object.entries(others).map(([name, ids]) => ({ name, ids }))
    response.writeHead(200, { 'content-type': 'application/json' })
    response.end(JSON.stringify({ keys, members, ...more }))
  })
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const ran = await run(['keys', ...words, '--http', `127.0.0.1:${server.address().port}`], io)
  return { ...ran, methods }
}

describe('Before it changes a gossip key, the command', () => {
  test.each([
    ['use', newId, [oldId, newId], ['b'], 'b, which lacks the key'],
    ['use', NEW, [oldId], ['b', 'c'], 'b, c, which lack the key'],
    ['remove', oldId, [newId, oldId], ['b'], 'b, which still encrypts with'],
    ['remove', OLD, [newId, oldId], ['b', 'c'], 'b, c, which still encrypt with'],
  ])('names only the members that `%s %s` cuts off', async (verb, key, own, names, text) => {
    const others = Object.fromEntries(names.map((name) => [name, [oldId]]))
    const { failure } = await keys([verb, key], { own, others: { a: [newId, oldId], ...others } })
    expect(failure.message).toContain(`off from ${text}`)
  })

  test.each([
    ['a key that all members have', ['use', NEW], [oldId], [oldId, newId]],
    ['the key that already encrypts', ['use', NEW], [newId, oldId], [oldId]],
    ['an unknown id', ['use', newId], [oldId], [oldId]],
    ['removing a key that the agent lacks', ['remove', OLD], [newId], [oldId]],
  ])('does not warn of %s', async (_, words, own, b) => {
    expect(await keys(words, { own, others: { b } })).toMatchObject({ exitCode: 0, stderr: '' })
  })

  test('checks the id of a given key that the saved keys override, which the agent accepts', async () => {
    const { failure } = await keys(['use', newId], { more: { unused: newId } })
    expect(failure.message).toContain('off from b, which lacks the key')
  })

  test.each([
    ['remove', { down: ['c'] }, /^Warning: c is down/],
    ['use', { down: ['c', 'd'] }, /^Warning: c, d are down/],
    ['use', { unasked: ['c', 'd'] }, /^Warning: c, d could not be asked.* lacks/],
    ['remove', { unasked: ['c'] }, /^Warning: c could not be asked.* still encrypts/],
  ])('`keys %s` with %j prints %s, and goes on', async (verb, more, text) => {
    const given = { own: [newId, oldId], others: { b: [newId, oldId] }, more }
    expect(await keys([verb, oldId], given)).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(text),
    })
  })

  test.each([
    ['only adds a key', ['add', NEW]],
    ['is given an invalid key', ['use', 'short']],
  ])('does not wait for the members if it %s', async (_, words) => {
    expect((await keys(words)).methods).toEqual(['POST'])
  })

  test('stops if the check fails', async () => {
    expect((await keys(['use', NEW], { refusal: 'ERR_CLOSED' })).methods).toEqual(['GET'])
  })

  test('is not forced by HEARSAY_FORCE, which `hearsay sim` reads', async () => {
    const io = fakeProcessIo({ environment: { HEARSAY_FORCE: 'true' } })
    expect((await keys(['use', NEW], { io })).methods).toEqual(['GET'])
  })
})
