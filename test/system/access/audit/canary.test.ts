import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { generateKey, hashKey } from '../../../../src/services/access/keys.ts'
import { clusterSecretToken, signToken } from '../../../../src/services/access/tokens.ts'
import { SigningKey, TestIssuer } from '../../../services/access/issuers/test-issuer.ts'
import { openSocket, receives } from '../open-connections.ts'
import { bearer } from '../secured-cluster.ts'
import { launchBroker, type ServedBroker } from '../../../support/served-broker.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { call, json } from '../../api.ts'
import { awaitEvent, loggedEvents, matching, readAudit } from './read-audit.ts'

test('one broker with every kind of credential', async (t) => {
  let broker: ServedBroker | undefined
  t.after(() => broker?.stop())
  const [data, secretFile] = [tempDir(t), join(tempDir(t), 'secret')]
  const secret = randomBytes(32)
  writeFileSync(secretFile, secret.toString('hex'), { mode: 0o600 })
  const start = (...args: string[]) => launchBroker(data, ['--cluster-secret-file', secretFile, ...args])
  broker = await start('--log-level', 'debug')
  const problems: string[] = []
  async function send(line: string, headers: Record<string, string>, body?: unknown) {
    const [method = '', path = ''] = line.split(' ')
    const init = body === undefined ? { method, headers } : json(method, body, headers)
    const answer = await call(broker!.url, path, init)
    if (answer.status >= 400) problems.push(JSON.stringify([answer.body, [...answer.headers]]))
    return answer
  }
  const create = async (field: string, ...request: Parameters<typeof send>) => {
    const { status, body } = await send(...request)
    assert.equal(status, 201, JSON.stringify(body))
    return String(body[field])
  }
  const root = clusterSecretToken(secret)
  const admin = await create('secret', 'POST /v1/api-keys', bearer(root), { name: 'ops', grants: ['admin'] })
  const asAdmin = bearer(admin)
  const idOf = (key: string) => key.split('_')[2]!

  await t.test('no secret reaches a log, a metric, a problem, the audit topic or the disk', async () => {
    const { url } = broker!
    const narrow = await create('secret', 'POST /v1/api-keys', asAdmin, {
      name: 'app',
      grants: ['read:news'],
    })
    const revoked = await create('secret', 'POST /v1/api-keys', asAdmin, { name: 'old', grants: ['admin'] })
    await send(`DELETE /v1/api-keys/${idOf(revoked)}`, asAdmin)
    const issuer = await TestIssuer.start(t)
    await create('name', 'PUT /v1/issuers/corp', asAdmin, issuer.spec())
    const privateJwk = issuer.keys[0]!.privateKey.export({ format: 'jwk' })
    await send('PUT /v1/issuers/leaky', asAdmin, issuer.spec({ jwks: { keys: [privateJwk] } }))
    const page = { origin: url, 'sec-fetch-site': 'same-origin' }
    const login = await send('POST /v1/login', { ...bearer(narrow), ...page })
    const [cookieName, cookie = ''] = login.headers.get('set-cookie')!.split(/[=;]/)
    const credentials = [
      root,
      narrow,
      revoked,
      generateKey().text,
      admin.slice(0, -3),
      cookie,
      await create('token', 'POST /v1/tokens', bearer(narrow)),
      signToken(secret, { kind: 'token', keyId: idOf(narrow), expiresAtMs: 1 }),
      clusterSecretToken(randomBytes(32)),
      await create('ticket', 'POST /v1/tickets', bearer(narrow)),
      issuer.jwt(),
      issuer.jwt({ exp: 1 }),
      issuer.jwt({ iss: 'https://unknown.example' }),
      new SigningKey('first').sign(issuer.claims()),
    ]
    for (const [index, credential] of credentials.entries()) {
      // Each request has its own target, so that the audit log does not merge the refusals.
      const topic = `/v1/topics/t${index}`
      await send(`DELETE ${topic}`, bearer(credential))
      await send(`GET ${topic}/records`, { ...page, cookie: `${cookieName}=${credential}` })
      await send(`GET ${topic}/events?ticket=${credential}`, {})
      const session = await openSocket(t, `${url}/v1/ws`, {}, { type: 'auth', id: '1', token: credential })
      session.send(
        JSON.stringify({
          type: 'produce',
          id: '2',
          topic: credential.slice(0, 249),
          records: [{ value: 1 }],
        }),
      )
      await receives(session, '"error"')
      problems.push(session.text)
      // Clients also put credentials in the wrong places.
      await send(`DELETE /v1/api-keys/${credential}`, asAdmin)
      await send(`GET /v1/topics/${credential}`, bearer(narrow))
      await send(`DELETE ${topic}?force=${credential}`, asAdmin)
      await send('POST /v1/api-keys', asAdmin, { name: credential, grants: [credential], [credential]: 1 })
      await send(`PATCH ${topic}/groups/g`, asAdmin, { config: { deadLetterTopic: credential } })
    }
    await send('GET /v1/topics', bearer(secret.toString('hex')))
    await send('GET /v1/topics', { authorization: `Basic ${admin}` })
    const last = await send('PUT /v1/topics/last', asAdmin)
    await awaitEvent(url, admin, { requestId: last.headers.get('request-id')! })

    const metrics = String((await send('GET /metrics', asAdmin)).body['text'])
    for (const kind of ['key', 'token', 'ticket', 'jwt'])
      assert.match(
        metrics,
        new RegExp(`^synod_authentications_total\\{kind="${kind}",outcome="rejected"\\} [1-9]`, 'm'),
      )
    const audit = JSON.stringify(await readAudit(url, admin))
    const { stderr: log } = await broker!.stop()
    const files = readdirSync(data, { recursive: true, withFileTypes: true }).filter((entry) =>
      entry.isFile(),
    )
    const disk = files
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'))
      .join('\n')
    // These show that the search would find a secret.
    assert.ok(disk.includes(hashKey(admin)) && disk.includes('"event":"createApiKey"'))
    for (const text of [log, audit, problems.join()]) assert.match(text, /\(hidden\)/)

    const secrets = [...credentials, admin, secret.toString('hex'), secret.toString('latin1'), privateJwk.d!]
    // The end of each credential is secret. For a key, the search includes its start, in case it is quoted in part.
    const canaries = secrets.flatMap((text) => [
      text.slice(-20),
      ...(text.startsWith('synod_key_') ? [text.slice(23, 43)] : []),
    ])
    for (const [place, text] of Object.entries({ log, metrics, problems: problems.join('\n'), audit, disk }))
      for (const canary of canaries) {
        const at = text.indexOf(canary)
        assert.equal(at, -1, `A secret is in the ${place}: ${text.slice(Math.max(0, at - 300), at + 50)}`)
      }
  })

  await t.test(
    'logs events at the level warn, believes only trusted proxies, and flushes at a stop',
    async () => {
      await broker!.stop()
      broker = await start('--log-level', 'warn', '--trusted-proxies', '127.0.0.1,10.1.0.0/16')
      const from = (address: string) => ({ 'x-forwarded-for': `6.6.6.6, ${address}, 10.1.2.3` })
      const limits = { requestsPerSecond: 1 }
      await send(
        'PATCH /v1/api-keys/anonymous',
        { ...asAdmin, ...from('192.0.2.1') },
        { grants: ['read:last'], limits },
      )
      const burst = await Promise.all(
        Array.from({ length: 30 }, () => send('GET /v1/topics/last', from('192.0.2.2'))),
      )
      const limitedCount = burst.filter(({ status }) => status === 429).length
      assert.ok(limitedCount > 1)
      assert.equal((await send('GET /v1/topics/last', from('192.0.2.3'))).status, 200)
      await send('DELETE /v1/topics/last', asAdmin)
      const { stderr } = await broker.stop()
      assert.equal(
        matching(loggedEvents(stderr), { event: 'updateApiKey', address: '192.0.2.1', proxy: '127.0.0.1' })
          .length,
        1,
      )
      assert.doesNotMatch(stderr, /The broker is ready/)

      broker = await start()
      await awaitEvent(broker.url, admin, { event: 'deleteTopic', target: '/v1/topics/last' })
      await awaitEvent(broker.url, admin, {
        code: 'rate-limited',
        address: '192.0.2.2',
        count: limitedCount - 1,
      })
    },
  )
})
