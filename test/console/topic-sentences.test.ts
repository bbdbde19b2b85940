import assert from 'node:assert/strict'
import { test } from 'node:test'

import {
  archivingText,
  stoppedText,
  summaryOf,
  warningOf,
  whyUnused,
} from '../../console/topics/sentences.ts'
import { foundText } from '../../console/schedules/schedule-page.ts'
import { heldBackText, transactionsText } from '../../console/records/transaction-text.ts'
import { countLoss, isHarmless, lossAtLimits, lossIn, lossText } from '../../src/base/display/record-loss.ts'
import { mistakeIn, valueText } from '../../console/ui/settings/values.ts'
import { DEFAULT_TOPIC_CONFIG, topicSettings, type TopicConfig } from '../../src/base/topic-settings.ts'

const WEEK_MS = 7 * 86_400_000
const LED = { leader: '1', logStart: 5, highWatermark: 1_005, sizeBytes: 1_500, hasGaps: false }
const configOf = (change: Partial<TopicConfig>) => ({ ...DEFAULT_TOPIC_CONFIG, ...change })

function topicOf(states: readonly Partial<typeof LED>[], change: Partial<TopicConfig> = {}) {
  const partitions = states.map((state, partition) => ({ partition, replicas: ['1'], ...state }))
  return { name: 'a', id: 't1', terms: [], createdAt: '', config: configOf(change), partitions }
}

test('a setting is shown in its largest exact unit', () => {
  const times = [1, 1_500, 1_000, 90_000, 3_600_000, WEEK_MS].map((ms) => valueText('retentionMs', ms))
  assert.deepEqual(times, ['1 ms', '1,500 ms', '1 second', '90 seconds', '1 hour', '7 days'])
  const sizes = [1, 2 ** 20, 2 ** 20 + 1, 5e8, 1e12].map((bytes) => valueText('retentionBytes', bytes))
  assert.deepEqual(sizes, ['1 byte', '1 MiB', '1,048,577 bytes', '500 MB', '1 TB'])
  for (const name of topicSettings.names.filter((each) => each !== 'schema'))
    assert.match(valueText(name, DEFAULT_TOPIC_CONFIG[name]), /^[\w ,]+$/)
})

test('a number outside its bounds is explained in the same units', () => {
  assert.equal(mistakeIn('maxLagMs', 3_600_001), 'The maximum is 1 hour.')
  assert.equal(mistakeIn('retentionBytes', 1e6), 'The minimum is 1 MiB.')
  assert.equal(mistakeIn('maxLagSlots', Number.NaN), 'Enter a whole number.')
  assert.equal(mistakeIn('retentionMs', null), undefined)
})

test('an archived topic shows both sizes and its effective limits, and its size limit counts the files', async () => {
  const archive = {
    archivedBytes: 8 * 2 ** 20,
    fileCount: 2,
    archivedBelow: 9,
    localFrom: 9,
    backlogBytes: 0,
    isDamaged: false,
  }
  const plain = topicOf([LED], { archive: true, localRetentionMs: 600_000 })
  const topic = { ...plain, partitions: plain.partitions.map((each) => ({ ...each, archive })) }
  assert.match(summaryOf(topic), /partition, 1.5\u00a0KiB on disk and 8.0\u00a0MiB archived, kept forever/)
  assert.match(
    archivingText(topic.config),
    /within 5 minutes\. .* at the age of 10 minutes, and stay readable/,
  )
  assert.equal(whyUnused('localRetentionMs', configOf({})), 'No effect while archive is off.')
  const lowering = { kind: 'settings', config: { retentionBytes: 2 * 2 ** 20 } } as const
  const lossOf = async (each: typeof plain) =>
    lossText(await countLoss(each, lowering, 0, () => assert.fail()))
  assert.equal(await lossOf(topic), 'This deletes about 750 of 1,000 records.')
  assert.equal(await lossOf(plain), 'This may delete records: 1 partition cannot be counted now.')
})

test('the summary names only limits that delete records, and no sum that is unknown', () => {
  const kept = (change: Partial<TopicConfig>) => summaryOf(topicOf([{}], change))
  assert.equal(summaryOf(topicOf([LED, LED])), '2,000 records in 2 partitions, 2.9\u00a0KiB, kept forever.')
  assert.equal(summaryOf(topicOf([LED, {}])), '2 partitions, kept forever.')
  assert.equal(
    kept({ retentionMs: WEEK_MS, retentionBytes: 1e9 }),
    '1 partition, kept for 7 days or 1 GB per partition.',
  )
  assert.equal(kept({ retentionBytes: 1e9 }), '1 partition, kept up to 1 GB per partition.')
  assert.equal(kept({ retentionBytes: 1e9, onFull: 'reject' }), '1 partition, kept forever.')
  assert.equal(kept({ retentionMs: WEEK_MS, cleanup: 'none' }), '1 partition, kept forever.')
})

test('a compacted topic says what it keeps, and a change to compaction or the index warns', () => {
  const summary = (cleanup: TopicConfig['cleanup']) =>
    summaryOf(topicOf([{ ...LED, hasGaps: true }], { cleanup, retentionMs: WEEK_MS }))
  assert.equal(
    summary('compact'),
    'Up to 1,000 records in 1 partition, 1.5\u00a0KiB. The latest record of each key is kept forever.',
  )
  assert.match(summary('compact-delete'), /of each key is kept for 7 days\.$/)
  const [plain, compacted, indexed] = [
    configOf({}),
    configOf({ cleanup: 'compact' }),
    configOf({ keyIndex: true }),
  ]
  assert.match(warningOf(plain, compacted)!, /all records but the latest will be deleted.*no more partitions/)
  assert.match(warningOf(indexed, plain)!, /key-index-required/)
  assert.equal(warningOf(compacted, { ...compacted, retentionMs: 1_000, keyIndex: true }), undefined)
  assert.equal(valueText('compactAfterMs', 0), '0 ms')
  const unused = (config: TopicConfig) =>
    topicSettings.names.filter((name) => whyUnused(name, config)?.includes('cleanup'))
  assert.deepEqual(unused(compacted), ['retentionMs', 'retentionBytes'])
  assert.deepEqual(unused({ ...compacted, onFull: 'reject' }), ['retentionMs'])
  assert.deepEqual(unused(plain), ['compactAfterMs', 'compactWithinMs', 'tombstoneMs'])
})

test('partitions without a leader are named', () => {
  assert.equal(stoppedText(topicOf([LED]), []), undefined)
  assert.match(stoppedText(topicOf([LED, {}]), [])!, /^Partition 1 has no leader/)
  assert.match(stoppedText(topicOf([{}, LED, {}]), [])!, /^Partitions 0 and 2 have no leader/)
  assert.match(stoppedText(topicOf([{}, {}, {}, {}]), [])!, /^4 partitions have no leader/)
})

test('every change that starts to delete records has a warning', () => {
  const warning = (before: Partial<TopicConfig>, change: Partial<TopicConfig>) =>
    warningOf(configOf(before), configOf({ ...before, ...change })) ?? ''
  assert.match(warning({}, { retentionMs: WEEK_MS }), /^Records older than 7 days will be deleted/)
  assert.match(warning({ retentionMs: WEEK_MS, cleanup: 'none' }, { cleanup: 'delete' }), /older than 7 days/)
  assert.match(warning({ retentionBytes: 1e9, onFull: 'reject' }, { onFull: 'trim' }), /newest 1 GB/)
  assert.equal(warning({ retentionMs: 1_000 }, { retentionMs: WEEK_MS }), '')
})

test('a topic says each reason for which a partition with a leader accepts no records', () => {
  const replicated = (inSync: string[], change: Partial<TopicConfig> = {}) => ({
    ...topicOf([], change),
    partitions: [{ ...LED, partition: 0, replicas: ['1', '2', '3'], inSync }],
  })
  assert.equal(stoppedText(replicated(['1', '2']), ['2']), undefined)
  assert.match(stoppedText(replicated(['1', '2'], { minInSync: 3 }), [])!, /has too few replicas in sync/)
  assert.match(stoppedText(replicated(['1', '2']), ['1'])!, /has a leader whose disk is nearly full/)
  assert.equal(stoppedText(topicOf([LED], { retentionBytes: 1_500 }), []), undefined)
  assert.match(stoppedText(topicOf([LED], { retentionBytes: 1_500, onFull: 'reject' }), [])!, /has reached/)
})

test('a deletion says how many records it takes, and what it cannot count', () => {
  const { partitions } = topicOf([LED, LED])
  const old = (count: number) => ({ counts: [count], missingPartitions: [] })
  assert.equal(lossText(lossIn(partitions)), 'This deletes all 2,000 records.')
  assert.equal(lossText(lossAtLimits(partitions, 1_200)), 'This deletes about 400 of 2,000 records.')
  assert.equal(lossText(lossAtLimits(partitions, Infinity, old(7))), 'This deletes about 7 of 2,000 records.')
  assert.equal(lossText(lossAtLimits(partitions, 1_500, old(0))), 'This deletes no records now.')
  assert.equal(
    lossText(lossIn(topicOf([LED, {}]).partitions)),
    'This deletes 1,000 records or more: 1 partition cannot be counted now.',
  )
  assert.ok(!isHarmless(lossAtLimits(topicOf([{}]).partitions, 1_200)))
})

test('the end of a restore warns of the retention and the compaction that then begin', () => {
  const config = configOf({ cleanup: 'compact-delete', retentionMs: WEEK_MS })
  assert.match(
    warningOf({ ...config, origin: 'backup 7' }, config) ?? '',
    /restore cannot continue.*all records but the latest.*older than 7 days will be deleted/,
  )
})

test('a deletion counts the records behind an open transaction, which no reader sees', async () => {
  const heldBack = { since: new Date(1_000).toISOString(), count: 4 }
  const partitions = [{ partition: 0, logStart: 0, highWatermark: 0, heldBack }]
  const topic = { partitions, config: topicOf([]).config }
  const lossOf = (deletion: Parameters<typeof countLoss>[1]) =>
    countLoss(topic, deletion, 10_000, async () => ({ counts: [0], missingPartitions: [] }))
  assert.match(lossText(await lossOf({ kind: 'topic' })), /also delete 4 records that an open transaction/)
  assert.ok(!isHarmless(await lossOf({ kind: 'settings', config: { retentionMs: 5_000 } })))
  assert.ok(isHarmless(await lossOf({ kind: 'settings', config: { retentionMs: 9_500 } })))
})

test('transactions are named once they have held readers back for a while', () => {
  const time = (seconds: number) => new Date(60_000 - seconds * 1_000).toISOString()
  const held = (transaction: string, seconds: number) => ({
    heldBack: { transaction, since: time(seconds), count: 2 },
  })
  assert.equal(heldBackText([{}, held('a-1', 1)], 60_000), undefined)
  assert.equal(
    heldBackText([held('a-1', 9), held('b-1', 1)], 60_000),
    'Transaction a-1 has kept 2 records from readers for 9 s.',
  )
  assert.equal(
    heldBackText([held('a-1', 9), held('b-1', 40)], 60_000),
    '2 open transactions have kept 4 records from readers for up to 40 s.',
  )
  const open = [3, 40].map((seconds) => ({ startedAt: time(seconds) }))
  assert.equal(transactionsText([], false, 60_000), 'No transaction is open.')
  assert.equal(
    transactionsText(open, true, 60_000),
    '2 transactions on this page are open, the oldest for 40 s.',
  )
})

test('a search for schedules that ended early does not claim that there are none', () => {
  const found = { count: 0, total: 1_000_000, scanned: 400_000 }
  assert.equal(
    foundText({ prefix: 'x' }, found, false, true).join(''),
    'No schedules whose name begins with “x” among 400,000 of 1,000,000. Next searches on.',
  )
  assert.equal(
    foundText({ keyPrefix: 'k', recurring: true }, { ...found, count: 1 }, true, false).join(''),
    '1 recurring schedule whose key begins with “k”, of 1,000,000 in all.',
  )
})
