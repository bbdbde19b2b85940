import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { SynodProblem, type GroupBatch } from 'synod-client'
import type { Entry } from '../model.ts'
import { Failure, isExplainedDamage, sleep, type Client, type Stage } from '../stage.ts'

const GROUP_CONFIG = { leaseMs: 5_000, maxAttempts: null, retryMs: 50, maxRetryMs: 500 }
const LIMITS = { concurrencyPerKey: 2, ratePerSecond: 500.5 }
const GROUP_HOLD = { delayMs: 200, holdGroup: true }
const KINDS = [
  { feature: 'ordered-groups', mode: 'ordered', config: {} },
  { feature: 'queues', mode: 'queue', config: {} },
  { feature: 'keyed-queues', mode: 'queue', config: { order: 'key' } },
] as const
/** Long enough for compaction or retention to take a record that the worker holds. */
const HOLD_MS_MAX = 2_500
const RESTART_MS = 200
const WEBHOOK = 'hook'

export function jobOf(group: string, input: Entry): string {
  return `${group}:${input.id}`
}

/** Groups of the library's workers, and a webhook. Each has a job for every input. */
export async function startWorkers(stage: Stage): Promise<void> {
  const { api } = stage.connect()
  for (const { feature, mode, config } of KINDS.filter((kind) => stage.has(kind.feature))) {
    const params = { path: { topic: stage.inputs, group: feature } }
    const isLimited = feature === 'queues' && stage.plan.limitsQueue
    const body = { mode, from: 'earliest', config: { ...GROUP_CONFIG, ...config, ...(isLimited && LIMITS) } }
    await stage.must(() => api.PUT('/v1/topics/{topic}/groups/{group}', { params, body }))
    stage.groups.set(feature, () => true)
    stage.repeat('observer', 1_000, () =>
      stage.attempt(api.GET('/v1/topics/{topic}/groups/{group}', { params })),
    )
    if (isLimited) stage.repeat('observer of keys', 500, () => checkKeyLimit(stage, api, feature))
    const outputs = new Map<string, Entry>()
    for (let count = 0; count < 2; count++)
      stage.spawn(`worker of ${feature}`, () => work(stage, feature, outputs))
  }
  if (stage.has('webhooks')) await startWebhook(stage, api)
}

/** Asks the coordinator, because a worker may still be busy with a record whose lease has expired. */
async function checkKeyLimit(stage: Stage, api: Client['api'], group: string): Promise<void> {
  const params = { path: { topic: stage.inputs, group }, query: { state: 'running' } } as const
  const result = await stage.attempt(api.GET('/v1/topics/{topic}/groups/{group}/records', { params }))
  if (result instanceof Failure) return
  const keys = result.data!.items.flatMap(({ key }) => key ?? [])
  const crowded = keys.find((key) => keys.filter((other) => other === key).length > LIMITS.concurrencyPerKey)
  stage.model.demand(crowded === undefined, 'order', `Too many records of the key ${crowded} run at once.`)
}

/** With transactions it stores its outputs and its acks together. Otherwise it produces each output `from` its input. */
async function work(stage: Stage, group: (typeof KINDS)[number]['feature'], outputs: Map<string, Entry>) {
  const { model, random, signal } = stage
  const client = stage.connect()
  const isTransactional = stage.has('http-transactions')
  const handle = async (records: GroupBatch): Promise<void> => {
    const jobs = records.map((record) => jobOf(group, model.saw(record)))
    if (stage.mishap('holds')) await sleep(random.between(0, HOLD_MS_MAX))
    if (stage.mishap('fails')) {
      if (group === 'queues' && stage.plan.limitsQueue) records[0]!.release(GROUP_HOLD)
      throw new JobFailed()
    }
    if (isTransactional) await transact(stage, client, records, jobs)
    else {
      const job = jobs[0]!
      // After a restore, a schedule may append its record again. That is a second input, with an output of its own.
      const input = `${job}@${records[0]!.offset}`
      const entry = outputs.get(input) ?? stage.draft({ topic: stage.outputs, job })
      outputs.set(input, entry)
      const sending = client.produce(entry.topic, [stage.recordOf(entry)], { from: records[0], signal })
      const result = await stage.attempt(sending, 'producer-fenced')
      if (result instanceof Failure) throw new JobFailed()
      model.settle(entry, 'stored', result[0]!.offset)
    }
    for (const topic of stage.run.topics) stage.met(topic, group)
  }
  const onError = (error: unknown): void => {
    if (!(error instanceof JobFailed)) throw error
  }
  const options = {
    group,
    limit: isTransactional ? 8 : 1,
    waitMs: Math.ceil(stage.plan.pauseMs / 3),
    stopTimeoutMs: 0,
    signal,
    onError,
  }
  do {
    try {
      return await client.workBatch(stage.inputs, options, handle)
    } catch (error) {
      // A worker stops at a damaged file of the archive, and its supervisor starts it again.
      if (!(error instanceof SynodProblem && isExplainedDamage(stage.run.target, error.problem))) throw error
    }
    await sleep(RESTART_MS)
  } while (!signal.aborted)
}

class JobFailed extends Error {}

async function transact(
  stage: Stage,
  client: Client,
  done: GroupBatch,
  jobs: readonly string[],
): Promise<void> {
  const entries = jobs.map((job) => stage.draft({ topic: stage.outputs, job }))
  for (const entry of entries) entry.batch = entries.map(({ id }) => id)
  const records = entries.map((entry) => ({ ...stage.recordOf(entry), topic: entry.topic }))
  const result = await stage.attempt(
    client.transact(records, { done, signal: stage.signal }),
    'delivery-lost',
  )
  if (!(result instanceof Failure)) {
    for (const [index, entry] of entries.entries()) stage.model.settle(entry, 'stored', result[index]!.offset)
    return stage.met(stage.outputs, 'http-transactions')
  }
  if (result.isDefinite) stage.model.settle(entries[0]!, 'absent')
  // The hint of this problem tells a worker to drop its outputs and go on.
  if (result.problem?.code !== 'delivery-lost') throw new JobFailed()
}

async function startWebhook(stage: Stage, api: Client['api']): Promise<void> {
  const { model, inputs: topic } = stage
  const receiver = createServer(({ headers }, response) => {
    stage.spawn('receiver', async () => {
      const value = await text(response.req).catch(() => undefined)
      if (value === undefined || stage.mishap('fails')) return void response.writeHead(500).end()
      const [partition, offset] = [Number(headers['record-partition']), Number(headers['record-offset'])]
      if (value !== '' && !model.isClosed)
        model.handled.add(jobOf(WEBHOOK, model.saw({ topic, partition, offset, text: value })))
      stage.met(topic, 'webhooks')
      response.writeHead(204).end()
    })
  })
  const host = stage.run.target.receiverAddress ?? '127.0.0.1'
  await once(receiver.listen({ host, port: 0 }), 'listening')
  stage.signal.addEventListener('abort', () => receiver.close().closeAllConnections())
  const url = `http://${host}:${(receiver.address() as AddressInfo).port}/`
  const params = { path: { topic, webhook: WEBHOOK } }
  const { maxAttempts, retryMs, maxRetryMs } = GROUP_CONFIG
  const body = { url, from: 'earliest', config: { maxAttempts, retryMs, maxRetryMs } }
  const { data } = await stage.must(() => api.PUT('/v1/topics/{topic}/webhooks/{webhook}', { params, body }))
  // A restored webhook waits for its operator.
  await stage.must(() =>
    api.PATCH('/v1/topics/{topic}/groups/{group}', {
      params: { path: { topic, group: data!.group } },
      body: { paused: false },
    }),
  )
  stage.groups.set(WEBHOOK, ({ isTombstone }) => !isTombstone)
}
