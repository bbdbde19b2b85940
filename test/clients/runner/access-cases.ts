import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { generateKey } from '../../../src/services/access/keys.ts'
import { within } from '../../support/eventually.ts'
import { bothPorts, launchTlsCluster } from '../../support/tls/tls-cluster.ts'
import { AccessScene } from './access-scene.ts'
import type { Caller } from './caller.ts'
import { explain, runCases, type CaseResult } from './cases.ts'
import { PATIENCE_MS } from './group-worker.ts'
import { scriptOf, type Language } from './languages.ts'

const READERS = ['subscribe', 'work'] as const
const ACTIONS = ['produce', ...READERS] as const
const HOUR_MS = 3_600_000
/** The broker warns after half of this. The rest must suffice for a renewal on a busy machine. */
const TOKEN_MS = 6_000
/** Matches the secret part of an API key or a token, and a private key. */
const SECRET = /synod_key_\w{12}_\w{8}|synod_token_\w{8}|PRIVATE KEY/

/** The first three wait for tokens and limits, while the others run one after the other. */
const AT_ONCE = 4
const ACCESS_CASES: Readonly<Record<string, (scene: AccessScene) => Promise<void>>> = {
  'access-renewal': renewal,
  'access-expired': expired,
  'access-limit': rateLimit,
  'access-key': key,
  'access-wrong': wrongKey,
  'access-grant': missingGrant,
  'access-record-key': recordKeyGrant,
  'access-ca': unknownCa,
  'access-revoked': revoked,
  'access-replaced': replacedKey,
  'access-garbage': garbageToken,
  'access-new-grant': newGrant,
  'access-other-key': grantOfOtherKey,
  'access-one-socket': oneSocket,
  'access-invalid': invalidSubscription,
  'access-token': createToken,
  'access-certificate': clientCertificate,
  'access-redirect': redirect,
}

/** Runs those access cases of clients/CONFORMANCE-ACCESS.md whose names match, for one language after the other, against one broker. */
export async function runAccessCases(
  languages: AsyncIterable<Language>,
  folder: string,
  onCase: (language: Language, result: CaseResult) => void,
  only: RegExp,
): Promise<void> {
  const cluster = await launchTlsCluster({
    folder,
    brokers: 1,
    flags: (certificates) => [...bothPorts(certificates), '--public-tls-client-ca-file', certificates.caFile],
  })
  const chosen = Object.entries(ACCESS_CASES).filter(([name]) => only.test(name))
  try {
    for await (const language of languages) {
      const program = scriptOf(language, 'conformance/run')
      const cases = chosen.map(([name, accessCase]) => ({
        name,
        run: () => failureOf(accessCase, new AccessScene(program, cluster, `${name}-${language}`)),
      }))
      await runCases(cases, AT_ONCE, (result) => onCase(language, result))
    }
  } finally {
    await cluster.stop()
  }
}

async function failureOf(
  accessCase: (scene: AccessScene) => Promise<void>,
  scene: AccessScene,
): Promise<string> {
  try {
    await within(PATIENCE_MS, () => scene.admin(`PUT /v1/topics/${scene.topic}`, { partitions: 1 }))
    await accessCase(scene)
    for (const { transcript } of scene.callers)
      assert.doesNotMatch(transcript.join('\n'), SECRET, 'A secret was printed.')
    return ''
  } catch (error) {
    return explain(String(error), scene.callers)
  } finally {
    scene.close()
  }
}

async function each<Item>(items: readonly Item[], run: (item: Item) => Promise<void>): Promise<void> {
  await Promise.all(items.map(run))
}

async function key(scene: AccessScene): Promise<void> {
  // A key that was read from a file ends with a line feed.
  const options = { key: `${(await scene.createApiKey()).key}\n`, count: 3 }
  await scene.start('produce', options).ends()
  await each(READERS, (action) => scene.start(action, options).receives(3))
}

async function createToken(scene: AccessScene): Promise<void> {
  await scene.store()
  const creator = scene.start('token', { key: (await scene.createApiKey()).key })
  await creator.ends()
  const [token = '', expiresAt = ''] = creator.created
  assert.ok(
    Math.abs(Date.parse(expiresAt) - Date.now() - HOUR_MS / 6) < HOUR_MS / 12,
    `The token expires at ${expiresAt}.`,
  )
  await scene.start('subscribe', { key: token }).receives(1)
  await scene.start('produce', { key: token }).ends('forbidden')
}

async function clientCertificate(scene: AccessScene): Promise<void> {
  const rules = [{ claim: 'cn', value: 'billing', grants: scene.grants }]
  await scene.admin('PUT /v1/issuers/machines', { kind: 'certificate', rules })
  const files = await scene.issueCertificate('billing')
  await scene.start('produce', files).ends()
  await each(READERS, (action) => scene.start(action, files).receives(1))
  await scene.start('produce', await scene.issueCertificate('stranger')).ends('forbidden')
  await scene.start('produce', { certFile: files.certFile }).ends('error')
}

async function wrongKey(scene: AccessScene): Promise<void> {
  const { key: valid } = await scene.createApiKey()
  await each(ACTIONS, (action) => scene.start(action, { key: generateKey().text }).ends('unauthenticated'))
  await each(ACTIONS, (action) => scene.start(action, {}).ends('unauthenticated'))
  await scene.start('produce', { key: `${valid}\nmore` }).ends('error')
}

async function missingGrant(scene: AccessScene): Promise<void> {
  const needs: Record<(typeof ACTIONS)[number], string> = {
    produce: 'produce:',
    subscribe: 'read:',
    work: 'join:',
  }
  await each(ACTIONS, async (action) => {
    const caller = scene.start(
      action,
      await scene.createApiKey(scene.grants.filter((grant) => !grant.startsWith(needs[action]))),
    )
    await caller.ends('forbidden')
    await caller.logs(new RegExp(needs[action]))
  })
}

async function recordKeyGrant(scene: AccessScene): Promise<void> {
  const owner = await scene.createApiKey([`produce:${scene.topic}/ada`, `read:${scene.topic}/ada`])
  const token = () => scene.token(owner, HOUR_MS)
  await scene.start('produce', { token, recordKey: 'ada', count: 2 }).ends()
  await Promise.all([
    scene.start('subscribe', { token, recordKey: 'ada' }).receives(2),
    scene.start('subscribe', { token, recordKey: 'bob' }).ends('forbidden'),
  ])
}

async function unknownCa(scene: AccessScene): Promise<void> {
  const options = { ...(await scene.createApiKey()), caFile: undefined }
  await scene.store()
  const callers = [scene.start('produce', options), scene.start('subscribe', options)]
  await callers[0]!.ends('error')
  await each(callers, (caller) => caller.logs(/certific/i))
  assert.deepEqual(callers[1]!.offsets, [])
}

/** Stores records until each reader has called its token function this often. */
async function storeUntil(scene: AccessScene, readers: readonly Caller[], tokenCalls: number): Promise<void> {
  const deadlineMs = performance.now() + PATIENCE_MS
  while (readers.some((reader) => reader.tokenCalls < tokenCalls)) {
    assert.ok(performance.now() < deadlineMs, `A reader asked for fewer than ${tokenCalls} tokens.`)
    await scene.store()
    await delay(50)
  }
  await scene.store()
  await each(readers, (reader) => reader.receives(scene.storedCount))
}

async function renewal(scene: AccessScene): Promise<void> {
  const owner = await scene.createApiKey()
  const proxy = await scene.countingProxy()
  const token = () => scene.token(owner, TOKEN_MS)
  // The fourth token is requested after the first one has expired.
  await storeUntil(
    scene,
    READERS.map((action) => scene.start(action, { url: proxy.url, token })),
    4,
  )
  assert.equal(proxy.connectionCount, READERS.length, 'A reader reconnected instead of renewing its session.')
}

async function expired(scene: AccessScene): Promise<void> {
  const owner = await scene.createApiKey()
  await each(ACTIONS, async (action) => {
    const caller = scene.start(action, { token: () => scene.token(owner, -1) })
    await caller.ends('token-expired')
    assert.equal(caller.tokenCalls, 2)
  })
  await scene.start('subscribe', { key: scene.token(owner, -1) }).ends('token-expired')
  const producer = scene.start('produce', {
    token: (call) => scene.token(owner, call === 1 ? -1 : HOUR_MS),
    count: 3,
  })
  await producer.ends()
  assert.equal(producer.tokenCalls, 2)
  scene.storedCount = 3
  // The renewal fails, so the broker closes the session. The subscriber's function throws, and the worker's token is wrong.
  const readers = READERS.map((action) => {
    const failure = action === 'subscribe' ? 'throw' : scene.token({ id: 'AAAAAAAAAAAA', key: '' }, -1)
    return scene.start(action, {
      token: (call) => (call === 2 ? failure : scene.token(owner, call === 1 ? TOKEN_MS : HOUR_MS)),
    })
  })
  await each(readers, (reader) => reader.receives(3))
  await each(readers, (reader) => reader.logs(/not renewed/))
  await storeUntil(scene, readers, 3)
}

async function revoked(scene: AccessScene): Promise<void> {
  const owner = await scene.createApiKey()
  await scene.store()
  const readers = [scene.start('subscribe', { key: scene.token(owner, HOUR_MS) }), scene.start('work', owner)]
  await each(readers, (reader) => reader.receives(1))
  await scene.admin(`DELETE /v1/api-keys/${owner.id}`)
  await scene.store()
  await each(readers, (reader) => reader.ends('unauthenticated'))
  assert.deepEqual(
    readers.map(({ offsets }) => offsets),
    [[0], [0]],
  )
}

async function replacedKey(scene: AccessScene): Promise<void> {
  let owner = await scene.createApiKey()
  const readers = READERS.map((action) => scene.start(action, { token: () => scene.token(owner, HOUR_MS) }))
  await scene.store()
  await each(readers, (reader) => reader.receives(1))
  // The worker would get the record again if the revocation came before its ack.
  await within(PATIENCE_MS, async () => {
    const { lag } = (await scene.admin(`GET /v1/topics/${scene.topic}/groups/g`)) as { lag: number }
    assert.equal(lag, 0)
  })
  await scene.admin(`DELETE /v1/api-keys/${owner.id}`)
  await scene.store()
  await each(readers, async (reader) => {
    await within(PATIENCE_MS, () => assert.ok(reader.tokenCalls >= 3, 'A reader has stopped asking.'))
    await reader.logs(/still trying/)
    assert.deepEqual(reader.offsets, [0])
  })
  owner = await scene.createApiKey()
  await each(readers, (reader) => reader.receives(2))
}

async function garbageToken(scene: AccessScene): Promise<void> {
  const valid = scene.token(await scene.createApiKey(), HOUR_MS)
  const garbage = ['{"error":"unavailable"}', '<h1>Bad Gateway</h1>', 'throw']
  const producer = scene.start('produce', { token: (call) => (call === 1 ? garbage[0]! : valid), count: 2 })
  const hopeless = scene.start('produce', { token: () => garbage[0]! })
  await Promise.all([producer.ends(), hopeless.ends('unauthenticated')])
  assert.deepEqual([producer.tokenCalls, hopeless.tokenCalls], [2, 2])
  await each(READERS, (action) =>
    scene.start(action, { token: (call) => garbage[call - 1] ?? valid }).receives(2),
  )
}

/** Stores a record for each key in turn, and waits until the follower has it. */
async function passEach(scene: AccessScene, follower: Caller, keys: readonly string[]): Promise<void> {
  for (const recordKey of keys) {
    await scene.store(recordKey)
    await follower.receives(scene.storedCount)
  }
}

async function newGrant(scene: AccessScene): Promise<void> {
  const owner = await scene.createApiKey()
  const feeds = ['ada', 'bob', 'eve'].map((name) => `${scene.topic}/${name}`)
  const grants = feeds.map((feed) => `read:${feed}`)
  const widened = (later: readonly string[]) => (call: number) =>
    scene.token(owner, HOUR_MS, call === 1 ? grants.slice(0, 1) : later)
  const proxy = await scene.countingProxy()
  const follower = scene.start('follow', { url: proxy.url, feeds, token: widened(grants.slice(0, 2)) })
  await follower.logs(/failed eve forbidden/)
  await passEach(scene, follower, ['ada', 'bob'])
  assert.equal(proxy.connectionCount, 1, 'A refusal made the client reconnect.')
  assert.ok(follower.tokenCalls <= 3, 'A refusal made the client ask for more than one token.')
  await scene.start('produce', { token: widened(scene.grants) }).ends()
  await scene.start('work', { token: widened(scene.grants) }).receives(3)
}

/** A socket cannot change its API key, so the new grant needs another socket. */
async function grantOfOtherKey(scene: AccessScene): Promise<void> {
  const keys = ['ada', 'bob']
  const [narrow, wide] = [await scene.createApiKey([`read:${scene.topic}/ada`]), await scene.createApiKey()]
  const token = (call: number) => scene.token(call === 1 ? narrow : wide, HOUR_MS)
  const follower = scene.start('follow', { feeds: keys.map((name) => `${scene.topic}/${name}`), token })
  await passEach(scene, follower, [...keys, ...keys])
}

async function oneSocket(scene: AccessScene): Promise<void> {
  const owner = await scene.createApiKey(scene.grants, { streams: 5 })
  const keys = Array.from({ length: 8 }, (_, room) => `room-${room}`)
  const feeds = keys.map((name) => `${scene.topic}/${name}`)
  const proxy = await scene.countingProxy()
  const follower = scene.start('follow', { url: proxy.url, feeds, token: () => scene.token(owner, HOUR_MS) })
  await passEach(scene, follower, keys)
  assert.deepEqual([proxy.connectionCount, follower.tokenCalls], [1, 1])
}

/** The broker closes the whole socket for an invalid frame, and does not say which one it was. */
async function invalidSubscription(scene: AccessScene): Promise<void> {
  const feeds = [`${scene.topic}/ada`, 'not a name/eve', `${scene.topic}/bob`]
  const follower = scene.start('follow', { ...(await scene.createApiKey()), feeds })
  await follower.logs(/failed eve invalid-field/)
  await passEach(scene, follower, ['ada', 'bob'])
}

/** The bucket holds five requests. Three attempts with the usual backoff would end before it admits another. */
async function rateLimit(scene: AccessScene): Promise<void> {
  const options = { ...(await scene.createApiKey(scene.grants, { requestsPerSecond: 1 })), count: 10 }
  const startMs = performance.now()
  await scene.start('produce', options).ends()
  assert.ok(
    performance.now() - startMs > 3_000,
    'The broker did not limit the caller, so the case shows nothing.',
  )
  await scene.start('subscribe', await scene.createApiKey()).receives(10)
}

async function redirect(scene: AccessScene): Promise<void> {
  let leakCount = 0
  const other = await scene.listen(
    createServer().on('connection', (socket) => {
      leakCount++
      socket.destroy()
    }),
  )
  const port = await scene.listen(
    createServer((request, response) => {
      response
        .writeHead(307, { location: `http://127.0.0.1:${other}${request.url}`, connection: 'close' })
        .end()
    }),
  )
  const options = { ...(await scene.createApiKey()), url: `http://127.0.0.1:${port}` }
  await each(ACTIONS, (action) => scene.start(action, options).ends('unexpected-response'))
  assert.equal(leakCount, 0, 'The client followed a redirect.')
}
