import assert from 'node:assert/strict'

import type { Caller } from '../../../src/api/service/caller.ts'
import { fetchDelivery, settleDelivery } from '../../../src/api/service/groups/deliveries.ts'
import { findGroupTarget } from '../../../src/api/service/groups/lookup.ts'
import { GroupSubscription } from '../../../src/api/service/groups/subscription.ts'
import type { WorkerLink } from '../../../src/api/service/groups/worker.ts'
import { findIngestTopic, Ingest } from '../../../src/api/service/produce/ingest.ts'
import { planAppend } from '../../../src/api/service/produce/plan.ts'
import { appendParts, ProduceRequest } from '../../../src/api/service/produce/write.ts'
import { readPartitionPage, readRecord } from '../../../src/api/service/read/page.ts'
import { readTopicPage } from '../../../src/api/service/read/topic-page.ts'
import { findTarget, resolveStart, resumeStart } from '../../../src/api/service/read/start.ts'
import { TopicSubscription } from '../../../src/api/service/read/subscription.ts'
import { LightAbortController } from '../../../src/base/time/light-abort.ts'
import { textRecord } from '../../support/cluster.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { callerOf, contextOf } from '../http/support/context.ts'
import { openPorts } from '../http/support/test-ports.ts'
import { test } from '../../support/runner/tiers.ts'

test('every operation works without a protocol, and authorizes by itself @long', async (t) => {
  const ports = await openPorts(t)
  const gateway = contextOf(ports)
  const topic = await ports.topics.add('t')
  const callerWith = async (name: string, grant: 'admin' | 'observe'): Promise<Caller> => {
    const spec = { name, grants: [grant], limits: {}, expiresAtMs: undefined }
    const { value } = await ports.access.createApiKey(spec, BY_OPERATOR)
    return callerOf(gateway, ports.access.resolve({ kind: 'key', keyId: value.id }))
  }
  const [admin, observer] = [await callerWith('admin', 'admin'), await callerWith('observer', 'observe')]

  // The results of earlier steps come from the administrator, as if the rights had changed in between.
  const options = { idempotency: undefined, expectedOffset: undefined, acks: 'majority' } as const
  const plan = await planAppend(admin, topic, { draft: textRecord('x'), partition: undefined }, options)
  await appendParts(admin, plan)
  const wanted = { topicName: 't', partitions: undefined, from: '0', fallback: 'earliest' } as const
  const target = await findTarget(admin, wanted)
  const start = await resolveStart(admin, target)
  const freshnessOf = () => undefined
  const page = { recordsMax: 1, bytesMax: 1, waitMs: 0, left: undefined, freshnessOf, encode: () => 'x' }
  const name = { topic: 't', group: 'g', mode: 'queue' } as const
  const group = await findGroupTarget(admin, name)
  const fetch = {
    mode: undefined,
    limit: 1,
    bytesMax: 1,
    waitMs: 10_000,
    signal: new LightAbortController(),
    from: undefined,
    mayCreate: false,
  }
  let delivery = ''
  const link = { isOpen: false, keepAlive() {}, release() {} } as unknown as WorkerLink

  const operations: Record<string, (caller: Caller) => unknown> = {
    ProduceRequest: (caller) => new ProduceRequest(caller, 't', 1).end(),
    appendParts: (caller) => appendParts(caller, plan),
    findIngestTopic: (caller) => findIngestTopic(caller, 't', options),
    Ingest: (caller) => new Ingest(caller, topic, options, () => {}).end(),
    findTarget: (caller) => findTarget(caller, wanted),
    resolveStart: (caller) => resolveStart(caller, target),
    resumeStart: (caller) => resumeStart(caller, target),
    readRecord: (caller) => readRecord(caller, target, freshnessOf),
    readPartitionPage: (caller) => readPartitionPage(caller, target, page),
    readTopicPage: (caller) => readTopicPage(caller, target, page),
    TopicSubscription: (caller) =>
      new TopicSubscription(caller, start, { bytesMax: 1, givesUp: false, onRevoked() {} }).stop(),
    findGroupTarget: (caller) => findGroupTarget(caller, name),
    fetchDelivery: (caller) =>
      fetchDelivery(caller, name, fetch, (fetched) => (delivery = fetched.delivery!)),
    settleDelivery: (caller) => settleDelivery(caller, name, { delivery, rest: { as: 'done' } }),
    async GroupSubscription(caller) {
      const subscription = new GroupSubscription(caller, link, {
        credit: { records: 0, bytes: 0 },
        isAutoAck: false,
      })
      try {
        await subscription.join(group)
      } finally {
        await subscription.end('leave')
      }
    },
  }
  for (const [operation, run] of Object.entries(operations)) {
    const callCount = () => ports.log.appends.length + ports.log.reads.length
    const before = callCount()
    await assert.rejects(async () => run(observer), { code: 'forbidden' }, operation)
    assert.equal(callCount(), before, operation)
    await run(admin)
  }
})
