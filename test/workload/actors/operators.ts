import { createApi, pages } from 'synod-client/api'
import { Failure, type Client, type Stage } from '../stage.ts'
import { draftScheduled } from './schedules.ts'

const PARTITIONS_MAX = 4
/** Former keys stay in use for a while, so that they meet restarts. */
const FORMER_KEYS_MAX = 3
const REJECTIONS = ['unauthenticated', 'forbidden']

/** Operators who trim, erase, add partitions and revoke keys. */
export function startOperators(stage: Stage): void {
  const client = stage.connect()
  if (stage.has('trims')) stage.repeat('trimmer', 1_200, () => trim(stage, client))
  if (stage.has('erasure')) stage.repeat('eraser', 1_000, () => erase(stage, client))
  if (stage.has('added-partitions')) stage.repeat('grower', 1_200, () => grow(stage, client))
  if (stage.has('revocations')) startGuests(stage, client)
}

async function trim(stage: Stage, { api }: Client): Promise<void> {
  const topic = stage.plan.cleansOutputs ? stage.anyTopic() : stage.inputs
  const stored = [...stage.model.entries.values()].filter(
    (entry) => entry.topic === topic && entry.fate === 'stored' && entry.offset! > 0,
  )
  if (stored.length === 0) return
  const { partition, offset } = stage.random.pick(stored)
  stage.model.trimming(topic, partition, offset!)
  const request = { params: { path: { topic, partition } }, body: { beforeOffset: offset! } }
  const trimming = api.POST('/v1/topics/{topic}/partitions/{partition}/trim', request)
  if (!((await stage.attempt(trimming, 'offset-out-of-range')) instanceof Failure)) stage.met(topic, 'trims')
}

async function erase(stage: Stage, client: Client): Promise<void> {
  const [topic, key] = [stage.anyTopic(), stage.anyKey()]
  const ended = stage.model.erasing(topic, key)
  let tryCount = 0
  const options = { signal: stage.signal, shouldRetry: () => ++tryCount > 0 }
  const erasing = client.erase(topic, [key], options).then(
    () => true,
    // The simulator's operator cancels operations.
    (error: Error) => (error.message.startsWith('The erasure is cancelled') ? false : Promise.reject(error)),
  )
  if ((await stage.attempt(erasing, 'operation-not-found')) === true) ended(tryCount > 0)
}

async function grow(stage: Stage, { api }: Client): Promise<void> {
  const topic = stage.anyTopic()
  const partitions = stage.partitionCounts.get(topic)! + 1
  if (partitions > PARTITIONS_MAX) return
  const request = { params: { path: { topic } }, body: { partitions } }
  const result = await stage.attempt(api.PATCH('/v1/topics/{topic}', request), 'not-enough-brokers')
  if (result instanceof Failure) return
  stage.partitionCounts.set(topic, partitions)
  stage.met(topic, 'added-partitions')
}

interface Guest {
  readonly key: string
  /** From the response to the revocation: the brokers that may not know of it yet. */
  behind?: readonly string[]
}

/** Guests get the key of an administrator, and keep using it at every broker after they have lost it. */
function startGuests(stage: Stage, admin: Client): void {
  const guests: Guest[] = []
  const { urls } = stage.run.target
  stage.repeat('host', stage.plan.pauseMs, async () => {
    const created = await stage.attempt(
      admin.api.POST('/v1/api-keys', { body: { name: 'guest', grants: ['admin'] } }),
    )
    if (created instanceof Failure) return
    const guest: Guest = { key: created.data!.secret }
    if (guests.push(guest) > FORMER_KEYS_MAX) guests.shift()
    await visit(stage, guest, stage.random.pick(urls))
    await stage.rest(stage.plan.pauseMs)
    const params = { path: { apiKey: created.data!.id } }
    const revoked = await stage.attempt(
      stage.random.chance(0.3)
        ? admin.api.PATCH('/v1/api-keys/{apiKey}', { params, body: { grants: ['observe'] } })
        : admin.api.DELETE('/v1/api-keys/{apiKey}', { params }),
      'not-found',
    )
    if (revoked instanceof Failure) return
    guest.behind = revoked.data!.brokersBehind
    for (const url of urls) stage.spawn('guest', () => visit(stage, guest, url), true)
  })
  for (const url of urls)
    stage.repeat('guest', 2 * stage.plan.pauseMs, async () => {
      if (guests.length > 0) await visit(stage, stage.random.pick(guests), url)
    })
}

/** The guest itself may never get the response. */
export async function checkNoIntruder(stage: Stage): Promise<void> {
  const { api } = stage.connect()
  const load = async (query: object) =>
    (await stage.must(() => api.GET('/v1/api-keys', { params: { query } }))).data!
  for await (const { items } of pages(load)) {
    const hasIntruder = items.some(({ name }) => name === `${stage.inputs}-intruder`)
    stage.model.demand(!hasIntruder, 'revocation', 'a revoked key has created a key')
  }
}

async function visit(stage: Stage, { key, behind }: Guest, url: string): Promise<void> {
  const { model, random, inputs: topic } = stage
  const client = stage.connect({ urls: [url], key })
  const once = { maxTries: 1, signal: stage.signal }
  const choice = random.integer(4)
  // Even a broker that is behind must fail here, because the metadata checks the author of a change.
  if (choice === 0 && behind !== undefined) {
    const api = createApi(url, { fetch: (request) => client.send(request, once) })
    const creating = api.POST('/v1/api-keys', { body: { name: `${topic}-intruder`, grants: ['observe'] } })
    return void (await stage.attempt(creating, ...REJECTIONS))
  }
  // A revocation may hold up the schedule, so its record is not promised.
  const isScheduled = choice === 1 && stage.has('schedules')
  const entry = isScheduled ? draftScheduled(stage, topic, 500) : stage.draft({ topic })
  const record = stage.recordOf(entry)
  const result = await stage.attempt<unknown>(
    isScheduled
      ? client.produceLater(topic, record, { delayMs: 500 }, once)
      : client.produce(topic, [record], once),
    ...REJECTIONS,
  )
  if (result instanceof Failure) {
    if (result.isDefinite) model.settle(entry, 'absent')
    if (behind !== undefined && REJECTIONS.includes(result.problem?.code ?? ''))
      stage.met(topic, 'revocations')
    return
  }
  if (!isScheduled) model.settle(entry, 'stored', (result as { offset: number }[])[0]!.offset)
  const broker = String(stage.run.target.urls.indexOf(url) + 1)
  model.demand(behind?.includes(broker) ?? true, 'revocation', `broker ${broker} accepts a revoked key`)
}
