// The three brokers share one thread and real timeouts, so this test does not also share its heap with other tests.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MEMORY_BYTES_MIN } from '../../../src/broker/config/memory.ts'
import { BATCH_BYTES_MAX, RECORDS_PER_APPEND_MAX } from '../../../src/services/log/port/record.ts'
import { readAll, textRecord } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { startLocalCluster } from '../../support/local-broker.ts'
import { BY_OPERATOR } from '../../support/operator.ts'

test('the largest batch passes the links and journals of real brokers with the least memory', async (t) => {
  const brokers = await startLocalCluster(t, 3, {
    leaderBalance: 'off',
    // On a busy machine, this batch needs longer than the default, and each retry would add to the work.
    produceTimeoutMs: '30s',
    memory: `${MEMORY_BYTES_MIN / 2 ** 20}MiB`,
  })
  const spec = { partitions: 1, replicationFactor: 3, config: {} }
  const { topic } = await brokers[0]!.ports.topics.create('large', spec, BY_OPERATOR)
  const leader = await eventually(
    () => brokers[0]!.ports.log.leaderOf(topic, 0) ?? assert.fail('No leader yet.'),
  )
  const { log } = brokers[leader % 3]!.ports
  const record = textRecord('x'.repeat(BATCH_BYTES_MAX / RECORDS_PER_APPEND_MAX - 6))
  const records = Array.from({ length: RECORDS_PER_APPEND_MAX }, () => record)
  const idempotency = { kind: 'producer', id: 'p', epoch: 0, seq: 0 } as const
  const append = () =>
    log.append({ topic, partition: 0, records, idempotency, expectedOffset: undefined, acks: 'all' })
  assert.equal((await eventually(append, { timeoutMs: 60_000 })).recordCount, RECORDS_PER_APPEND_MAX)
  const fromOffset = RECORDS_PER_APPEND_MAX - 1
  for (const { ports } of brokers) {
    const read = () =>
      ports.log.read({
        ...readAll(topic),
        fromOffset,
        freshness: { consistency: 'local', afterOffset: fromOffset },
      })
    // The batch can block the shared thread for long enough to cause an election.
    const { batches } = await eventually(read, { timeoutMs: 60_000 })
    assert.deepEqual(
      batches.map(({ recordCount, endOffset }) => [recordCount, endOffset]),
      [[144, RECORDS_PER_APPEND_MAX]],
    )
  }
})
