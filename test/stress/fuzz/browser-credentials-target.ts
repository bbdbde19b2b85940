import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { WebSocket } from 'ws'
import { bearer } from '../../system/access/secured-cluster.ts'
import { startGroupBroker } from '../../api/http/groups/group-broker.ts'
import { SessionClient } from '../../api/http/ws/session-client.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, json } from '../../system/api.ts'
import { ByteSource } from './byte-source.ts'
import { answered, PROTOCOLS, spoiled } from './session-target.ts'
import { asTestContext, type FuzzTarget } from './target.ts'

/** Usually a mutation of the text, in characters that a header can carry. */
function mutated(source: ByteSource, text: string): string {
  if (source.random.chance(0.1)) return text
  const bytes = source.mutate(Buffer.from(text))
  return bytes
    .toString('latin1')
    .replaceAll(/[^ -~\xa0-\xff]/g, () => source.random.pick([';', '=', '"', '%']))
}

/** Whether the credential was accepted. That must not happen unless the request contains it unchanged. */
function outcome(sent: string, genuine: string, isAccepted: boolean): boolean {
  assert.ok(!isAccepted || sent.includes(genuine), `The broker accepted ${sent}`)
  return isAccepted
}

async function tryCookie(url: string, source: ByteSource, genuine: string): Promise<boolean> {
  const cookie = mutated(source, `a=b; ${genuine}; c=d`)
  const { status, body } = await call(url, '/v1/whoami', { headers: { cookie, origin: url } })
  assert.ok([200, 401].includes(status), `${status} for ${cookie}`)
  return outcome(cookie, genuine, status === 200 && body['principal'] !== 'anonymous')
}

async function tryTicket(url: string, source: ByteSource, key: string): Promise<boolean> {
  const genuine = String(
    (await call(url, '/v1/tickets', { method: 'POST', headers: bearer(key) })).body['ticket'],
  )
  const ticket = mutated(source, genuine)
  const { status } = await fetch(`${url}/v1/topics/t1/events?ticket=${encodeURIComponent(ticket)}`, {
    method: 'HEAD',
  })
  assert.equal(status, ticket === genuine ? 200 : 401, ticket)
  return status === 200
}

async function tryAuthFrame(url: string, source: ByteSource, genuine: string): Promise<boolean> {
  const protocol = source.random.pick(PROTOCOLS)
  const isBinary = protocol === 'synod.v1.bin'
  const client = new SessionClient(new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, protocol))
  await once(client.socket, 'open')
  const token = source.random.chance(0.5) ? genuine : mutated(source, genuine)
  const message = spoiled(source, { frame: { type: 'auth', id: 'a', token }, values: [] }, isBinary)
  client.socket.send(message, { binary: isBinary })
  await answered(client, isBinary)
  client.socket.terminate()
  assert.ok(client.of('error').every(({ problem }) => problem.status < 500))
  const isAccepted = client.frames.some(({ type }) => type !== 'error')
  assert.equal(client.of('authenticated').length, isAccepted ? 1 : 0)
  return outcome(token, genuine, isAccepted)
}

/** No changed cookie, ticket or `auth` frame identifies a caller or causes an internal error. */
export const browserCredentialsTarget: FuzzTarget = {
  name: 'cookies, tickets and auth frames, against a real broker',
  boundedCases: 60,
  async run({ cases, seed, scope }) {
    const clusterSecretFile = join(tempDir(asTestContext(scope)), 'secret')
    writeFileSync(clusterSecretFile, randomBytes(32).toString('hex'), { mode: 0o600 })
    const { url, scene } = await startGroupBroker(asTestContext(scope), {
      groupShards: '1',
      clusterSecretFile,
    })
    await scene([1])
    const key = String(
      (await call(url, '/v1/api-keys', json('POST', { name: 'a', grants: ['admin'] }))).body['secret'],
    )
    const asKey = { method: 'POST', headers: bearer(key) }
    const token = String((await call(url, '/v1/tokens', asKey)).body['token'])
    const cookie = (await fetch(`${url}/v1/login`, asKey)).headers.get('set-cookie')!.split(';')[0]!
    const seen = new Set<string>()
    await fc.assert(
      fc.asyncProperty(fc.noBias(fc.nat()), async (draw) => {
        const source = new ByteSource(draw)
        seen.add(`cookie ${await tryCookie(url, source, cookie)}`)
        seen.add(`ticket ${await tryTicket(url, source, key)}`)
        seen.add(`frame ${await tryAuthFrame(url, source, source.random.pick([key, token]))}`)
      }),
      { numRuns: cases, seed, endOnFailure: true },
    )
    assert.equal(seen.size, 6, 'Each kind of credential was both accepted and rejected.')
  },
}
