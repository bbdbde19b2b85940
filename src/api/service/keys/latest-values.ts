import { hasCode, SynodError } from '../../../base/errors.ts'
import { hasKeyIndex } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import { patternOfKey } from '../../../services/access/key-patterns.ts'
import { keyIndexRequired } from '../../../services/log/port/keys.ts'
import type { StoredRecord, RecordDraft, TextOrBytes } from '../../../services/log/port/record.ts'
import type { Caller, Need } from '../caller.ts'
import {
  partitionOfKey,
  planAppend,
  type AppendOptions,
  type AppendPlan,
  type PlacedDraft,
} from '../produce/plan.ts'
import { confirmRead } from '../read/history.ts'
import type { FreshnessOf } from '../read/start.ts'
import { checkName, findTopic, topicNotFound } from '../topics.ts'

export interface LatestValue {
  readonly topic: Topic
  readonly partition: number
  readonly record: StoredRecord
}

/** Finds a topic, and throws 'key-index-required' if it has no key index. The caller must already be authorized. */
export async function findIndexedTopic(caller: Caller, name: string): Promise<Topic> {
  checkName('topic', name)
  const known = await caller.ports.topics.find(name)
  if (known === undefined) throw topicNotFound(caller, name, { keyIndex: true })
  if (hasKeyIndex(known.config)) return known
  // Another broker may have just enabled the key index.
  const topic = await findTopic(caller, name, { linearizable: true })
  if (hasKeyIndex(topic.config)) return topic
  throw keyIndexRequired(topic)
}

/** Plans the write of a key's latest value. */
export async function planValue(
  caller: Caller,
  name: string,
  draft: RecordDraft,
  options: AppendOptions,
  expected: PlacedDraft['expected'],
): Promise<AppendPlan> {
  let topic: Topic
  try {
    topic = await findIndexedTopic(caller, name)
  } catch (refusal) {
    if (options.idempotency === undefined || !hasCode(refusal, 'key-index-required')) throw refusal
    // This may be a retry of a write stored before the key index was turned off. With `refusal`, the log only looks up that receipt.
    return {
      ...(await planAppend(caller, await findTopic(caller, name), { draft, partition: undefined }, options)),
      refusal,
    }
  }
  return planAppend(caller, topic, { draft, partition: undefined, expected }, options)
}

/** Reads the latest record of a key. Throws 'key-not-found' if the key has no value. */
export async function readLatestValue(
  caller: Caller,
  topicName: string,
  key: TextOrBytes,
  freshnessOf: FreshnessOf,
): Promise<LatestValue> {
  const need: Need = { rule: 'read-keys', topic: topicName, keys: [patternOfKey(key)] }
  caller.authorize(need)
  const topic = await findIndexedTopic(caller, topicName)
  const partition = partitionOfKey(topic, key)
  const { holder } = caller.meter
  const batch = await caller.ports.latest.get({
    topic,
    partition,
    key,
    freshness: freshnessOf(partition),
    holder,
  })
  confirmRead(caller, need, topic)
  if (batch !== undefined) return { topic, partition, record: batch.records[0]! }
  const name = typeof key === 'string' ? key : Buffer.from(key).toString('base64url')
  throw new SynodError(
    'key-not-found',
    `The key '${name.slice(0, 80)}' has no value in topic '${topic.name}'.`,
  )
}
