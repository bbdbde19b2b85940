import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MetadataCommand } from '../../../../src/services/metadata/machine/commands.ts'
import type { OperationSpec } from '../../../../src/services/metadata/machine/commands/definition.ts'
import { Metadata } from '../../../../src/services/metadata/machine/metadata.ts'
import { liveViewOf, whyWaiting } from '../../../../src/services/metadata/operations/operation-blockers.ts'
import { brokerId, storeId } from '../../../../src/base/ids.ts'
import { commandAt, createTopic, formed } from '../command-arbitrary.ts'

/** Brokers 1 to 4, a partition on the first three, and a running operation. */
function changing(
  spec: OperationSpec,
  { before = [], after = [] }: Partial<Record<'before' | 'after', MetadataCommand[]>> = {},
  { operation = 'op1', full = [] }: { operation?: string; full?: readonly number[] } = {},
) {
  const metadata = new Metadata()
  const start: MetadataCommand = { kind: 'startOperation', requestId: 'r', startedAtMs: 0, spec }
  const topic = createTopic({ name: 'a', partitions: [[1, 2, 3]] })
  const commands = [...formed(4), topic, ...before, start, ...after]
  for (const [place, command] of commands.entries()) metadata.apply(commandAt(place + 1, command))
  return (...dead: readonly number[]): string | undefined =>
    whyWaiting(
      metadata.operation(operation)!,
      liveViewOf(metadata, {
        isVoting: (broker) => !dead.includes(broker),
        isFull: (broker) => full.includes(broker),
      }),
    )
}

const DRAIN = { kind: 'drain-broker', broker: brokerId(3) } as const

test('a drain waits for a broker that could take a replica, and for a majority', () => {
  const why = changing(DRAIN)
  assert.equal(why(), undefined)
  assert.equal(why(2), undefined)
  assert.equal(
    why(4),
    "The operation is waiting. Partition 0 of 'a' has nowhere to go: every live broker already holds it. " +
      'Start a broker that is missing (4) or add another one first: GET /v1/brokers.',
  )
  assert.match(
    why(1, 2) ?? '',
    /^The operation is waiting\. Partition 0 of 'a' has 1 of 3 replicas alive; 2 are needed/,
  )
})

test('a drain waits for room', () => {
  const why = changing(DRAIN, {}, { full: [4] })
  assert.equal(
    why(),
    "The operation is waiting. Partition 0 of 'a' has nowhere to go: the disks of the other brokers (4) are nearly full. " +
      'Free disk space there, or add another broker first: GET /v1/brokers.',
  )
  assert.match(why(4) ?? '', /every live broker already holds it/)
})

test('a replica on its way waits for the broker that it goes to', () => {
  const target = [1, 2, 4].map(brokerId)
  const why = changing({ kind: 'move-replicas', topic: 'a', topicId: 't1', partition: 0, target })
  assert.equal(why(3), undefined)
  assert.equal(
    why(4),
    "The operation is waiting. Partition 0 of 'a' goes to broker 4, which is not alive. " +
      'Start it, or cancel that move: POST /v1/operations/op1/cancel.',
  )
})

test('a broker that leaves waits for a replica that is on its way to it', () => {
  const target = [1, 2, 4].map(brokerId)
  const spec = { kind: 'move-replicas', topic: 'a', topicId: 't1', partition: 0, target } as const
  const before: MetadataCommand[] = [{ kind: 'startOperation', requestId: 'before', startedAtMs: 0, spec }]
  const why = changing({ kind: 'drain-broker', broker: brokerId(4) }, { before }, { operation: 'op2' })
  assert.equal(why(), undefined)
  assert.match(why(4) ?? '', /goes to broker 4, which is not alive\. Start it, or cancel that move: .*op1/)
})

test('a new store waits for a majority of the other replicas', () => {
  const store = storeId('f'.repeat(32))
  const before: MetadataCommand[] = [{ kind: 'replaceStore', broker: brokerId(3), store }]
  const why = changing({ kind: 'replace-store', broker: brokerId(3), store }, { before })
  assert.equal(why(4), undefined)
  assert.match(why(2) ?? '', /has 1 of 3 replicas alive/)
})

test('an operation that has ended waits for nothing', () => {
  const why = changing(DRAIN, { after: [{ kind: 'cancelOperation', operation: 'op1', atMs: 1 }] })
  assert.equal(why(1, 2, 4), undefined)
})

test('finding the obstacle of a move does not scan all topics', (t) => {
  const target = [1, 2, 4].map(brokerId)
  const why = changing({ kind: 'move-replicas', topic: 'a', topicId: 't1', partition: 0, target })
  const all = t.mock.method(Metadata.prototype, 'topics')
  assert.match(why(4) ?? '', /goes to broker 4/)
  assert.equal(all.mock.callCount(), 0)
})
