import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { ENTRY_KIND } from '../../../src/consensus/paxos/state.ts'
import { encodeHead, encodeRun } from '../../../src/replication/storage/index/rows.ts'
import { encodePersist } from '../../../src/replication/storage/journal/journal-record.ts'
import { brokerId, groupId, slot, storeId } from '../../../src/base/ids.ts'

// The transport shares these codecs. A change made for the wire would pass round-trip tests and break data folders.
test('the stored bytes of state records, entries and runs do not change', () => {
  const ballot = (round: number) => ({ config: 2, round, broker: brokerId(3) })
  const replica = (id: number) => ({ broker: brokerId(id), store: storeId(String(id).repeat(32)) })
  const configuration = {
    number: 2,
    fromSlot: slot(4),
    voters: [replica(1), replica(2)],
    learners: [replica(3)],
  }
  const checkpoint = {
    slot: slot(5),
    offset: 2 ** 40,
    lastAppendedAtMs: 6,
    logBytes: 7,
    chain: 8,
    partCount: 9,
  }
  const state = {
    promised: ballot(11),
    acceptedBallot: ballot(10),
    minConfiguration: 1,
    lastSlot: slot(12),
    configuration,
    logStart: { ...checkpoint, configuration: { ...configuration, number: 1, learners: [] } },
    checkpoints: [{ ...checkpoint, configuration }],
  }
  const entries = [13, 14].map((at) => ({
    slot: slot(at),
    kind: ENTRY_KIND.DATA,
    origin: ballot(10),
    recordCount: 15,
    crc: 16,
    chain: 17,
    body: Buffer.from('body'),
    bodyLength: 4,
  }))
  const key = Buffer.from('key')
  const head = {
    firstLsn: 1,
    lastLsn: 2,
    stateLsn: 3,
    stateRunFirst: 4,
    lastSlot: 5,
    chain: 6,
    bytes: 7,
    state,
  }
  const values = [
    encodePersist(key, groupId(18), 19, { state, entries, known: slot(6), isRepair: false, rows: undefined }),
    encodeHead(key, head),
    encodeRun(key, 20, entries),
  ]
  const hashes = values.map((value) => createHash('sha256').update(value).digest('hex').slice(0, 16))
  assert.deepEqual(hashes, ['346bacfff4990792', '1e5dddad0cbd585c', '3ca36cac4a09ee7f'])
})
