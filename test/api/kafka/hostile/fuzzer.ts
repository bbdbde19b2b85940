import { setTimeout as delay } from 'node:timers/promises'
import { KAFKA_APIS } from '../../../../src/api/kafka/apis.ts'
import { LAYOUTS } from '../../../../src/api/kafka/wire/generated/layouts.ts'
import type { FieldType } from '../../../../src/api/kafka/wire/layout.ts'
import type { ApiName } from '../../../../src/api/kafka/wire/messages.ts'
import type { Random } from '../../../support/random.ts'
import { requestsAbout } from '../sasl/requests.ts'
import { recordBatch } from '../support/record-batches.ts'
import { ConnectionClosed, type WireClient } from '../support/wire-client.ts'
import { mutated } from './mutations.ts'

/** A request may rightly wait for minutes. The fuzzer then leaves, as a hostile client would. */
const PATIENCE_MS = 600
const REQUEST_COUNT = 60
const ALL = KAFKA_APIS.map(({ name }) => name)

/** Valid requests that build up state, and the APIs that then have something to break. */
const SCENES: readonly { readonly opening: readonly ApiName[]; readonly apis: RegExp }[] = [
  { opening: [], apis: /./ },
  { opening: ['Produce'], apis: /^(?:Produce|Fetch|ListOffsets|DeleteRecords)$|Config/ },
  { opening: ['OffsetCommit'], apis: /^Offset|Groups$/ },
  { opening: ['JoinGroup', 'JoinGroup', 'SyncGroup'], apis: /^(?:\w+Groups?|Heartbeat|Offset\w+)$/ },
  { opening: ['ConsumerGroupHeartbeat'], apis: /^Consumer|^Offset[CDF]\w{4,5}$|AlterConfigs/ },
  { opening: ['ShareGroupHeartbeat', 'ShareFetch', 'Produce', 'ShareFetch'], apis: /Share/ },
  { opening: ['InitProducerId', 'AddPartitionsToTxn', 'AddOffsetsToTxn'], apis: /Txn|Produce|Transactions/ },
]

export interface FuzzTarget {
  connect(): Promise<WireClient>
  /** The length of a long list. */
  readonly elementsMax: number
  onResponse(name: ApiName, response: object): void
}

/** One connection that creates a topic, plays the opening of a scene, and goes on with damaged requests. */
export async function fuzz(target: FuzzTarget, random: Random, index: number): Promise<void> {
  const topic = `topic-${index}`
  let client = await target.connect()
  const groupId = `${topic}-${random.integer(1e9)}`
  /** What responses have reported, under the names that requests have for it. */
  const known: Record<string, unknown> = { topicId: '' }
  const send = async (name: ApiName, rate: number): Promise<void> => {
    const { versions, request: layout } = LAYOUTS[name]
    const version =
      versions[1] - (rate > 0 && random.chance(0.5) ? random.integer(versions[1] - versions[0] + 1) : 0)
    const topicId = String(known['topicId'])
    const how = { random, version, rate, names: [topic, groupId], topicIds: [topicId], ...target }
    const request = mutated(layout as FieldType, validRequest(name, topic, groupId, known), how) as object
    const answer = client.call(name, request, version).catch((error: unknown) => {
      if (!(error instanceof ConnectionClosed)) throw error
    })
    const response = await Promise.race([
      answer,
      delay(rate > 0 ? PATIENCE_MS : 30_000, undefined, { ref: false }),
    ])
    if (response) {
      target.onResponse(name, response)
      return learn(known, name, response)
    }
    client.close()
    client = await target.connect()
    known['shareSessionEpoch'] = 0
  }
  const { opening, apis } = SCENES[index % SCENES.length]!
  for (const name of ['CreateTopics', 'Metadata', ...opening] as const) await send(name, 0)
  const names = ALL.filter((name) => apis.test(name))
  for (let left = REQUEST_COUNT; left > 0; left--)
    await send(random.pick(names), random.pick([0.03, 0.1, 0.3]))
  // Every API gets an answer that does not depend on luck, and meets the state that the damage has left.
  for (const name of index === 0 ? ALL : []) await send(name, 0)
  client.close()
}

function validRequest(name: ApiName, topic: string, groupId: string, known: Record<string, unknown>): object {
  const {
    topicId,
    producerId = -1,
    producerEpoch = 0,
    seq = 0,
    generationId,
    memberEpoch,
  } = known as Record<string, never>
  const valid = requestsAbout({ topic, topicId: topicId!, groupId, transactionalId: groupId, producerId })[
    name
  ]
  const request = {
    ...valid,
    ...known,
    v3AndBelowProducerEpoch: producerEpoch,
    generationIdOrMemberEpoch: generationId ?? memberEpoch,
  }
  if (name !== 'Produce' || producerId < 0) return request
  const records = recordBatch(['open'], {
    producer: { id: producerId, epoch: producerEpoch, seq },
    attributes: 16,
  })
  return {
    acks: -1,
    transactionalId: groupId,
    topicData: [{ name: topic, topicId, partitionData: [{ records }] }],
  }
}

function learn(known: Record<string, unknown>, name: ApiName, answer: object): void {
  const response = answer as Record<string, unknown>
  if (name === 'Metadata')
    known['topicId'] ||= (response['topics'] as { topicId: string }[])[0]?.topicId ?? ''
  if (response['memberId']) known['memberId'] = response['memberId']
  if (response['errorCode'] !== 0) return
  for (const field of ['generationId', 'memberEpoch', 'producerId', 'producerEpoch'])
    if (Number(response[field]) >= 0) known[field] = response[field]
  if (name === 'ShareFetch' || name === 'ShareAcknowledge')
    known['shareSessionEpoch'] = Number(known['shareSessionEpoch'] ?? 0) + 1
}
