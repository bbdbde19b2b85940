import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeProgress } from '../../../../src/services/groups/machine/progress.ts'
import { recordsInRuns } from '../../../../src/services/groups/machine/runs.ts'
import { createCommand, TestGroup, text } from './test-shard.ts'

for (const event of ['restore', 'recovery'])
  test(`a ${event} keeps jobs cancelled, but not the offsets that the log has lost`, () => {
    const group = new TestGroup('queue', [5])
    const { shard, logs } = group
    const runs = [[0, 1, 3]] as const
    group.send({ kind: 'act', request: 'p', action: 'park', runs, waiting: recordsInRuns(runs) })
    group.send({ kind: 'act', request: 'd', action: 'dismiss', runs: [[0, 1, 1]] })
    const ends = [{ partition: 0, nextOffset: 3 }]
    const restored = { paused: false, progress: encodeProgress(group.state, shard.at), ends }
    if (event === 'restore') shard.send(createCommand('copy', { mode: 'queue', partitions: 1, restored }))
    else shard.send({ kind: 'recover', topics: [{ topicId: 't', ends }] })
    const { id, parked } = shard.machine.find('t', 'copy') ?? group.state
    const lease = shard.send({ kind: 'lease', group: id, request: 'l', limit: 9, logs })
    assert.ok('runs' in lease)
    assert.deepEqual([text(recordsInRuns(lease.runs)), parked], ['0@0 0@3 0@4', 1])
  })
