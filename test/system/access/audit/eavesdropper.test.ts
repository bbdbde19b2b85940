import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { generateKey, hashKey } from '../../../../src/services/access/keys.ts'
import { locateTicket } from '../../../../src/services/access/tickets.ts'
import { clusterSecretToken } from '../../../../src/services/access/tokens.ts'
import { freePorts } from '../../../../src/cli/dev/ports.ts'
import { TestIssuer } from '../../../services/access/issuers/test-issuer.ts'
import { openHttp, openSocket, receives } from '../open-connections.ts'
import { bearer } from '../secured-cluster.ts'
import { runSynod } from '../../../cli/run-synod.ts'
import { launchBroker, type ServedBroker } from '../../../support/served-broker.ts'
import { tcpProxy } from '../../../support/tcp-proxy.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { call, createTopic, json } from '../../api.ts'
import { awaitEvent } from './read-audit.ts'

/** Three brokers without certificates that know each other only by the addresses of recording proxies. */
async function startTapped(t: TestContext, secret: Buffer, flags: readonly string[] = []) {
  const launches: Promise<ServedBroker>[] = []
  t.after(() =>
    Promise.allSettled(
      launches.map(async (launch) => {
        const broker = await launch
        broker.kill('SIGKILL')
        await broker.ended
      }),
    ),
  )
  const folder = tempDir(t)
  const secretFile = join(folder, 'secret')
  writeFileSync(secretFile, secret.toString('hex'), { mode: 0o600 })
  // Each direction of a connection has its own list, so that the search finds a secret that spans two chunks.
  const streams: Buffer[][] = []
  const record = (socket: Socket) => {
    const chunks: Buffer[] = []
    streams.push(chunks)
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
  }
  const ports = await freePorts(3, '127.0.0.1', new Set())
  const proxies = await Promise.all(ports.map((port) => tcpProxy(t, port, (chunk) => chunk, record)))
  const seeds = proxies.map(({ port }, index) => `${index + 1}=127.0.0.1:${port}`).join(',')
  for (const [index, port] of ports.entries()) {
    const own = ['--broker-id', String(index + 1), '--internal-port', String(port)]
    launches.push(
      launchBroker(join(folder, `broker-${index + 1}`), [
        ...own,
        '--seeds',
        seeds,
        '--cluster-secret-file',
        secretFile,
        ...flags,
      ]),
    )
  }
  const urls = (await Promise.all(launches)).map(({ url }) => url)
  return { urls, traffic: () => Buffer.concat(streams.flat()) }
}

test('with internal.encryption, an eavesdropper sees no record and no bootstrap call', async (t) => {
  const { urls, traffic } = await startTapped(t, randomBytes(32), ['--internal-encryption', 'require'])
  const value = randomBytes(12).toString('hex').repeat(4_000)
  await createTopic(urls[0]!, 'news', { partitions: 1 })
  for (const url of urls) {
    const { status } = await call(url, '/v1/topics/news/records', { method: 'POST', body: value })
    assert.equal(status, 201)
  }
  const recording = traffic()
  // Each record has crossed a proxy on its way to a majority.
  assert.ok(recording.length > urls.length * value.length)
  for (const text of [value.slice(0, 24), '/internal/v1/', 'clusterId'])
    assert.ok(!recording.includes(text), text)
  assert.match(
    (await runSynod(['doctor', '--url', urls[0]!])).out,
    /^ok +Brokers encrypt their traffic with the cluster secret/m,
  )
})

test('brokers send no credentials to each other', async (t) => {
  const secret = randomBytes(32)
  const { urls, traffic } = await startTapped(t, secret)
  const issuer = await TestIssuer.start(t)
  const root = clusterSecretToken(secret)
  const stranger = generateKey().text
  const credentials = [root, stranger]
  const planted: string[] = []

  // Each broker does everything once. So two of them forward to the controller, and two to the partition's leader.
  for (const [index, url] of urls.entries()) {
    async function send(line: string, headers: Record<string, string>, body?: unknown) {
      const [method = '', path = ''] = line.split(' ')
      const answer = await call(
        url,
        path,
        body === undefined ? { method, headers } : json(method, body, headers),
      )
      assert.ok(answer.status < 300, `${line}: ${JSON.stringify(answer.body)}`)
      return answer
    }
    const create = async (kind: string, credential: string) =>
      String((await send(`POST /v1/${kind}s`, bearer(credential))).body[kind])
    const plant = () => {
      planted.push(randomBytes(12).toString('hex'))
      return planted.at(-1)!
    }

    const created = await send('POST /v1/api-keys', bearer(root), { name: 'ops', grants: ['admin'] })
    const key = String(created.body['secret'])
    const rules = [{ claim: 'sub', grants: ['read:news', 'produce:news'] }]
    await send('PUT /v1/issuers/corp', bearer(key), issuer.spec({ rules }))
    await send('PUT /v1/topics/news', bearer(key), { partitions: 1 })
    const page = { origin: url, 'sec-fetch-site': 'same-origin' }
    const login = await send('POST /v1/login', { ...bearer(key), ...page })
    const [cookieName, cookie = ''] = login.headers.get('set-cookie')!.split(/[=;]/)
    await send('GET /v1/topics/news/records', { ...page, cookie: `${cookieName}=${cookie}` })
    credentials.push(cookie)

    const otherUrl = urls[(index + 1) % urls.length]!
    for (const credential of [key, await create('token', key), issuer.jwt()]) {
      await send('POST /v1/topics/news/records', bearer(credential), plant())
      const session = await openSocket(t, `${url}/v1/ws`, {}, { type: 'auth', id: '1', token: credential })
      session.send(JSON.stringify({ type: 'produce', id: '2', topic: 'news', records: [{ value: plant() }] }))
      const ticket = await create('ticket', credential)
      const events = `GET ${otherUrl}/v1/topics/news/events?from=earliest&ticket=${ticket}`
      await receives(openHttp(t, events, {}), planted.at(-1)!)
      credentials.push(credential, ticket)
      planted.push(locateTicket(ticket).digest)
    }

    // The audit events of a rejection and a revocation also travel between the brokers.
    assert.equal((await call(url, '/v1/topics', { headers: bearer(stranger) })).status, 401)
    const revocation = await send(`DELETE /v1/api-keys/${key.split('_')[2]}`, bearer(root))
    await awaitEvent(url, root, { requestId: revocation.headers.get('request-id')! })
    planted.push(hashKey(key))
  }

  const recording = traffic()
  // Records, the hashes of keys and the hashes of tickets show that the search would find a secret.
  for (const text of planted) assert.ok(recording.includes(text), `The recording lacks ${text}.`)
  // The end of each credential is secret. Its random bytes could also travel without their encoding.
  const canaries = credentials.flatMap((text) => [
    text.slice(-20),
    Buffer.from(text.slice(-43), 'base64url').subarray(-16),
  ])
  for (const canary of [...canaries, secret, secret.toString('hex'), secret.toString('base64url')]) {
    const at = recording.indexOf(canary)
    assert.equal(
      at,
      -1,
      `A broker sent a secret: ${recording.toString('latin1', Math.max(0, at - 300), at + 50)}`,
    )
  }
})
