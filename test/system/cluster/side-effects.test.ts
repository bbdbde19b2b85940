// Guarantee 2, for every operation that changes something. The broker fails from its first step on, then from its second, and so on.
import assert from 'node:assert/strict'
import { AsyncLocalStorage } from 'node:async_hooks'
import { test, type TestContext } from 'node:test'

import { Dispatcher } from '../../../src/api/http/dispatch.ts'
import { ENDPOINTS } from '../../../src/api/http/routes/index.ts'
import { SynodError } from '../../../src/base/errors.ts'
import { Replica } from '../../../src/replication/replica/replica.ts'
import { Router } from '../../../src/replication/routing/router.ts'
import { eventually } from '../../support/eventually.ts'
import { startLocalBroker } from '../../support/local-broker.ts'

/** What a request may refer to. `topic` has three records, and its queue `g` has parked the first and leased the second. */
interface Scene {
  readonly topic: string
  readonly delivery: string
  readonly keyId: string
  /** The key that owns the schedule and the webhook. */
  readonly ownerId: string
  /** The segments of `topic`. */
  readonly copy: Uint8Array
}

/** A path without a leading slash lies below the scene's topic, and one with a leading `-` below the topic that is being restored. */
type Request = readonly [method: string, path: string, body?: object | string]

const WEBHOOK = { url: 'http://127.0.0.1:9/', selection: { keys: ['none'] } }
const RECORDS = [0, 1].map((partition) => ({ partition, text: 'new' }))
const LINES = RECORDS.map((record) => `${JSON.stringify(record)}\n`).join('')
const issuerOf = (name: string) => ({
  kind: 'certificate',
  rules: [{ claim: 'cn', value: name, grants: ['read:a'] }],
})

const REQUESTS: Readonly<Record<string, (scene: Scene) => Request>> = {
  createTopic: ({ topic }) => ['PUT', `/v1/topics/${topic}.new`, {}],
  updateTopic: () => ['PATCH', '', { config: { maxLagMs: 5_000 } }],
  deleteTopic: () => ['DELETE', ''],
  openTerm: () => ['POST', 'terms', {}],
  produceRecord: () => ['POST', 'records', 'new'],
  produceBatch: () => ['POST', 'batches', { records: RECORDS }],
  ingestRecords: () => ['POST', 'ingest?receipts=false', LINES],
  produceLines: () => ['POST', 'lines', LINES],
  runTransaction: ({ topic, delivery }) => [
    'POST',
    '/v1/transactions',
    { records: [{ topic, text: 'new' }], settle: [{ topic, group: 'g', delivery, rest: 'done' }] },
  ],
  putSchedule: () => ['PUT', 'schedules/s', { delay: '2h', text: 'new' }],
  updateSchedule: () => ['PATCH', 'schedules/s', { delay: '2h' }],
  cancelSchedule: () => ['DELETE', 'schedules/s'],
  runSchedule: () => ['POST', 'schedules/s/run'],
  putValue: () => ['PUT', 'values/ada', 'new'],
  deleteValue: () => ['DELETE', 'values/ada'],
  trimPartition: () => ['POST', 'partitions/0/trim', { beforeOffset: 2 }],
  eraseRecords: () => ['POST', 'erase', { keys: ['ada'] }],
  appendCopy: ({ copy }) => ['POST', '-partitions/0/copy', copy],
  restoreGroup: () => ['PUT', '-copy/groups/g', { mode: 'ordered', config: {}, positions: [] }],
  fetchNext: ({ delivery }) => ['POST', `groups/g/next?wait=0&done=${delivery}`],
  fetchRecords: ({ delivery }) => ['POST', `groups/g/fetch?wait=0&done=${delivery}`],
  settleDelivery: ({ delivery }) => ['POST', 'groups/g/settle', { delivery, rest: 'done' }],
  createGroup: () => ['PUT', 'groups/new', {}],
  updateGroup: () => ['PATCH', 'groups/g', { config: { maxAttempts: 9 } }],
  deleteGroup: () => ['DELETE', 'groups/g'],
  seekGroup: () => ['POST', 'groups/idle/seek', { to: 'latest' }],
  changeGroupRecords: () => ['POST', 'groups/g/records', { action: 'dismiss', state: 'parked' }],
  putWebhook: () => ['PUT', 'webhooks/new', WEBHOOK],
  'putWebhook again': () => ['PUT', 'webhooks/w', { ...WEBHOOK, config: { maxAttempts: 9 } }],
  rotateWebhookSecret: () => ['POST', 'webhooks/w/rotate', {}],
  deleteWebhook: () => ['DELETE', 'webhooks/w'],
  updateCluster: ({ topic }) => ['PATCH', '/v1/cluster', { name: topic }],
  createApiKey: ({ topic }) => ['POST', '/v1/api-keys', { name: `${topic}.new`, grants: ['read:a'] }],
  updateApiKey: ({ keyId }) => ['PATCH', `/v1/api-keys/${keyId}`, { grants: ['read:b'] }],
  revokeApiKey: ({ keyId }) => ['DELETE', `/v1/api-keys/${keyId}`],
  restoreApiKeys: ({ topic }) => [
    'POST',
    '/v1/copy/api-keys',
    {
      items: [
        { id: topic.padEnd(12, 'x'), name: topic, grants: [], limits: {}, hash: topic.padEnd(43, 'x') },
      ],
    },
  ],
  putIssuer: ({ topic }) => ['PUT', '/v1/issuers/corp', issuerOf(topic)],
  transferOwnedWork: ({ ownerId, keyId }) => [
    'POST',
    `/v1/owners/api-key:${ownerId}/transfer`,
    { apiKeyId: keyId },
  ],
  deleteIssuer: () => ['DELETE', '/v1/issuers/corp'],
  // Consecutive scenes ask for opposite values, so that each request changes something.
  updateArchive: ({ topic }) => ['PATCH', '/v1/archive', { deletionsPaused: /[02468]$/.test(topic) }],
}

const LEFT_OUT = [
  // These store nothing.
  ...['createToken', 'createTicket', 'login', 'logout', 'testWebhook', 'killBroker'],
  ...['checkTopic', 'checkWebhook', 'checkIssuer', 'checkGroupStart'],
  // Each of these is a single command of the metadata.
  ...['saveTopicInventory', 'saveAccessInventory', 'setRole'],
  // These take one step, which needs other brokers, a member, a Kafka producer or a stopped partition.
  ...['moveLeader', 'moveReplicas', 'drainBroker', 'undrainBroker', 'removeBroker', 'rebalance'],
  ...['cancelOperation', 'finishUpgrade', 'removeGroupMember', 'abortTransaction', 'resetPartition'],
  // It needs a damaged file in an archive, and only its last step changes what readers see.
  'repairFile',
  // These need a lost archive, and are repeated until they are done.
  ...['markArchive', 'rebuildFiles'],
  // Its own tests interrupt it at each step.
  'recoverCluster',
]

test('every operation that changes something has a request here', () => {
  const changing = ENDPOINTS.filter(({ route }) => route.method !== 'get').map(
    ({ route }) => route.operationId,
  )
  assert.deepEqual(
    changing.filter((name) => !(name in REQUESTS) && !LEFT_OUT.includes(name)),
    [],
  )
})

test('an error with sideEffects: none has changed nothing, whichever step has failed', async (t) => {
  const { send, must } = await openBroker(t)
  const steps = new FailingSteps(t)
  let sceneCount = 0
  for (const [name, requestIn] of Object.entries(REQUESTS))
    await t.test(name, async () => {
      let scene = await setScene(must, `t${++sceneCount}`)
      for (let firstFailing = 1; ; firstFailing++) {
        const before = await stateOf(send, scene)
        const [method, path, body] = requestIn(scene)
        const { status, json } = await steps.failFrom(firstFailing, () =>
          send(method, urlOf(scene, path), body),
        )
        if (!steps.hasFailed) return assert.ok(status < 300 && firstFailing > 1, JSON.stringify(json))
        if (status >= 300 && json['sideEffects'] === 'none')
          assert.deepEqual(
            await stateOf(send, scene),
            before,
            `Step ${firstFailing}: ${JSON.stringify(json)}`,
          )
        if (status < 300 || json['sideEffects'] !== 'none' || name === 'runTransaction')
          scene = await setScene(must, `t${++sceneCount}`)
      }
    })
})

/** Counts the calls to leaders and the proposals of one request, and fails them with an error that promises to have done nothing. */
class FailingSteps {
  hasFailed = false
  #request: { leftCount: number } | undefined

  constructor(t: TestContext) {
    const requests = new AsyncLocalStorage<{ leftCount: number } | undefined>()
    const wrap = (owner: object, name: string, around: (run: () => unknown) => unknown) => {
      const real = Reflect.get(owner, name) as (...args: unknown[]) => unknown
      t.after(() => Reflect.set(owner, name, real))
      Reflect.set(owner, name, function (this: unknown, ...args: unknown[]) {
        return around(() => real.apply(this, args))
      })
    }
    const step = (run: () => unknown) => {
      const request = requests.getStore()
      if (request === undefined || request !== this.#request || --request.leftCount > 0) return run()
      this.hasFailed = true
      return Promise.reject(new SynodError('disk-full', 'The test has failed this step.'))
    }
    for (const name of ['dispatch', 'dispatchWhole'])
      wrap(Dispatcher.prototype, name, (run) => requests.run(this.#request, run))
    wrap(Router.prototype, 'atLeader', step)
    wrap(Replica.prototype, 'propose', step)
  }

  async failFrom<Result>(step: number, send: () => Promise<Result>): Promise<Result> {
    this.hasFailed = false
    this.#request = { leftCount: step }
    return send().finally(() => (this.#request = undefined))
  }
}

type Broker = Awaited<ReturnType<typeof openBroker>>

async function openBroker(t: TestContext) {
  const { publicUrl } = await startLocalBroker(t, { 'webhooks.allow': 'loopback', groupShards: '1' })
  let adminSecret = ''
  const send = async (method: string, path: string, content?: object | string, secret = adminSecret) => {
    const isRaw = content === undefined || typeof content === 'string' || content instanceof Uint8Array
    const type =
      content instanceof Uint8Array
        ? 'application/vnd.synod.copy'
        : isRaw
          ? 'application/x-ndjson'
          : 'application/json'
    const response = await fetch(publicUrl + path, {
      method,
      headers: {
        ...(secret !== '' && { authorization: `Bearer ${secret}` }),
        ...(content !== undefined && { 'content-type': content === 'new' ? 'text/plain' : type }),
      },
      body: isRaw ? (content ?? null) : JSON.stringify(content),
    })
    const bytes = Buffer.from(await response.arrayBuffer())
    const isJson = /[/+]json/.test(response.headers.get('content-type') ?? '')
    return {
      status: response.status,
      bytes,
      json: (isJson ? JSON.parse(bytes.toString()) : {}) as Record<string, unknown>,
    }
  }
  const must = async (...request: Parameters<typeof send>) =>
    eventually(async () => {
      const response = await send(...request)
      assert.ok(response.status < 300, response.bytes.toString())
      return response
    })
  const { json } = await must('POST', '/v1/api-keys', { name: 'ops', grants: ['admin'] })
  adminSecret = String(json['secret'])
  return { send, must }
}

function urlOf({ topic }: Pick<Scene, 'topic'>, path: string): string {
  if (path.startsWith('/')) return path
  return `/v1/topics/${topic}${path.replace(/^-/, '.restored/').replace(/^\w/, '/$&')}`
}

async function setScene(must: Broker['must'], topic: string): Promise<Scene> {
  const at = (method: string, path: string, body?: object) => must(method, urlOf({ topic }, path), body)
  await at('PUT', '', { partitions: 2, config: { keyIndex: true } })
  await must('PUT', `/v1/topics/${topic}.restored`, { config: { origin: 'a backup' } })
  await at('PUT', '-copy/groups/g', { mode: 'queue', config: {}, positions: [] })
  for (const texts of [['a'], ['b', 'c']])
    await at('POST', 'batches', { records: texts.map((text) => ({ partition: 0, text })) })
  await at('PUT', 'groups/idle', {})
  await at('PUT', 'groups/g', { mode: 'queue' })
  const lease = async () => String((await at('POST', 'groups/g/fetch?limit=1')).json['delivery'])
  await at('POST', 'groups/g/settle', { delivery: await lease(), failed: [{ record: '0@0', park: true }] })
  const grants = ['manage', 'read', 'produce'].map((right) => `${right}:${topic}`)
  const { json: owner } = await at('POST', '/v1/api-keys', { name: `${topic}.owner`, grants })
  const asOwner = (path: string, body: object) =>
    must('PUT', urlOf({ topic }, path), body, String(owner['secret']))
  await asOwner('schedules/s', { delay: '1h', key: 'ada', text: 'old' })
  await asOwner('webhooks/w', WEBHOOK)
  await at('PUT', '/v1/issuers/corp', issuerOf('old'))
  const { json: key } = await at('POST', '/v1/api-keys', { name: topic, grants })
  const { bytes: copy } = await at('GET', 'partitions/0/copy')
  return { topic, delivery: await lease(), keyId: String(key['id']), ownerId: String(owner['id']), copy }
}

const SHOWN = [
  ...[
    '',
    'records',
    'groups/g',
    'groups/idle',
    'groups/new',
    'groups/_synod.webhook.new',
    'webhooks',
    'schedules',
  ],
  ...['groups/_synod.webhook.w', '-groups/g', '-partitions/0/copy/bounds', '/v1/issuers'],
]

/** All that a client can see of the scene. Offsets that an aborted transaction has used do not count. */
async function stateOf(send: Broker['send'], scene: Scene): Promise<unknown> {
  const paths = [...SHOWN, '/v1/archive', `/v1/topics/${scene.topic}.new`, `/v1/api-keys/${scene.keyId}`]
  const shown = await Promise.all(paths.map((path) => send('GET', urlOf(scene, path))))
  const fields = [
    'config',
    'revision',
    'terms',
    'logStart',
    'partitions',
    'records',
    'text',
    'mode',
    'parked',
    'nextOffset',
    'items',
    'deletionsPaused',
  ]
  const lists = [
    'name',
    'url',
    'formerSecretsUntil',
    'at',
    'lag',
    'owner',
    'grants',
    'version',
    'end',
    'maxAttempts',
    'maxLagMs',
  ]
  return shown.map(
    ({ status, json }, index) => `${paths[index]} ${status} ${JSON.stringify(json, [...fields, ...lists])}`,
  )
}
