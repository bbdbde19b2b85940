import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startBroker, type RunningBroker } from '../../../../src/broker/broker.ts'
import { loadConfig } from '../../../../src/broker/config/config.ts'
import { openHttp, openSocket, receives } from '../open-connections.ts'
import { TestIssuer } from '../../../services/access/issuers/test-issuer.ts'
import { bearer } from '../secured-cluster.ts'
import { eventually } from '../../../support/eventually.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { call, json } from '../../api.ts'
import { awaitEvent } from './read-audit.ts'

test('a broker with an issuer, but no key', async (t) => {
  const started: RunningBroker[] = []
  t.after(() => started[0]?.stop())
  const clusterSecretFile = join(tempDir(t), 'secret')
  writeFileSync(clusterSecretFile, randomBytes(32).toString('hex'), { mode: 0o600 })
  const ports = { 'public.port': '0', 'internal.port': '0' }
  const flags = { brokerId: '1', dataFolder: tempDir(t), logLevel: 'error', clusterSecretFile, ...ports }
  const { config } = loadConfig({ file: undefined, env: {}, flags })
  const broker = await startBroker({ ...config, overrides: { reloadMs: 50 } })
  started.push(broker)
  await broker.ready
  const url = broker.publicUrl
  const issuer = await TestIssuer.start(t)
  const rules = [
    { claim: 'sub', value: 'ada', grants: ['admin'] },
    { claim: 'sub', value: 'tenant-*', grants: ['manage:*'], limits: { partitions: 1 } },
  ]
  assert.equal((await call(url, '/v1/issuers/corp', json('PUT', issuer.spec({ rules })))).status, 201)
  const admin = issuer.jwt()

  await t.test('the first issuer creates the audit topic', async () => {
    const { changes } = await awaitEvent(url, admin, { event: 'putIssuer', target: '/v1/issuers/corp' })
    assert.deepEqual(changes?.['rules'], rules)
  })

  await t.test('each subject has its own limit of partitions', async () => {
    const create = async (sub: string, topic: string) =>
      (await call(url, `/v1/topics/${topic}`, json('PUT', {}, bearer(issuer.jwt({ sub }))))).status
    const statuses = [
      await create('tenant-1', 'a'),
      await create('tenant-1', 'b'),
      await create('tenant-2', 'c'),
    ]
    assert.deepEqual(statuses, [201, 409, 201])
    await awaitEvent(url, admin, {
      principal: 'jwt:corp/tenant-1',
      outcome: 'failed',
      code: 'too-many-partitions',
    })
  })

  await t.test('a changed cluster secret reaches the topic', async () => {
    appendFileSync(clusterSecretFile, `\n${randomBytes(32).toString('hex')}`)
    await awaitEvent(url, admin, { event: 'cluster-secrets-changed', outcome: 'done' })
  })

  await t.test('a removed cluster secret ends the connections and tickets of its tokens', async (each) => {
    const post = async (path: string, credential: string, body = {}) =>
      (await call(url, path, json('POST', body, bearer(credential)))).body
    const key = String((await post('/v1/api-keys', admin, { name: 'app', grants: ['admin'] }))['secret'])
    const token = String((await post('/v1/tokens', key))['token'])
    const ticket = String((await post('/v1/tickets', token))['ticket'])
    const follow = (credential: string) =>
      openHttp(each, `GET ${url}/v1/topics/a/stream?from=earliest`, bearer(credential))
    const [ofKey, ofToken] = [follow(key), follow(token)]
    const session = await openSocket(each, `${url}/v1/ws`, bearer(token))
    await post('/v1/topics/a/records', key, { before: 1 })
    await receives(ofToken, 'before')

    writeFileSync(clusterSecretFile, randomBytes(32).toString('hex'))
    await eventually(async () => assert.equal((await post('/v1/tickets', token))['code'], 'unauthenticated'))
    await post('/v1/topics/a/records', key, { after: 1 })
    await receives(ofKey, 'after')
    await receives(ofToken, 'that signed the token was removed')
    assert.doesNotMatch(ofToken.text, /"after"/)
    assert.equal(await session.ended, 4103)
    assert.equal((await call(url, `/v1/topics/a/events?ticket=${ticket}`)).status, 401)
  })
})
