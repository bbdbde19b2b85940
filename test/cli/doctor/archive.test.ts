import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { checkArchive, isArchiveWork } from '../../../src/cli/doctor/archive.ts'
import type { HealthEntry, PartitionView } from '../../../src/cli/doctor/probe.ts'
import { archiveScene, MIB } from '../../services/log/archive/scene.ts'
import { BY_OPERATOR } from '../../support/operator.ts'

/** Gives the doctor's check what real brokers report, in virtual time, because some faults take minutes to show. */
async function examined(t: TestContext) {
  const scene = await archiveScene(t)
  const { cluster } = scene
  const inputs = async () => {
    const ports = cluster.ports(1)
    const { isInUse, areDeletionsPaused, deletedTopicCount, brokers } = await cluster.finish(
      ports.archive.describe(),
    )
    const archive = {
      inUse: isInUse,
      deletionsPaused: areDeletionsPaused,
      deletedTopicCount,
      brokers: brokers.map((each) => ({ ...each, id: String(each.broker) })),
    }
    const topic = cluster.broker(1).node.metadata.topic('orders')
    const states = topic === undefined ? [] : await cluster.finish(ports.topics.describe(topic))
    const partitions = states.map((each): PartitionView => ({
      partition: each.partition,
      replicas: [],
      leader: String(each.leader),
      ...(each.archive && { archive: JSON.parse(JSON.stringify(each.archive)) as never }),
      topic: 'orders',
      config: topic!.config,
    }))
    const health = cluster.brokers.map(({ id, node }) => ({
      id: String(id),
      report: { conditions: node.conditions.current() },
    }))
    return [
      JSON.parse(JSON.stringify(archive)) as never,
      partitions,
      health as unknown as HealthEntry[],
    ] as const
  }
  const expectFindings = async (...patterns: RegExp[]) => {
    const found = checkArchive(...(await inputs())).map(({ level, sentence }) => `${level}: ${sentence}`)
    assert.equal(found.length, patterns.length, found.join('\n'))
    for (const [at, pattern] of patterns.entries()) assert.match(found[at]!, pattern)
    const waiting = cluster.brokers
      .flatMap(({ node }) => node.conditions.current())
      .filter(({ name }) => name === 'background-work-waiting')
    assert.deepEqual(
      waiting.filter((each) => !isArchiveWork(each)),
      [],
      'No cause is reported twice.',
    )
  }
  return { ...scene, inputs, expectFindings }
}

test('doctor names each fault of the store once, and a backlog only when it is overdue', async (t) => {
  const { cluster, bucket, topic, produce, released, alter, inputs, expectFindings, leader } =
    await examined(t)
  await produce('a=1')
  await released()
  await expectFindings(/^ok: The archive at memory is reachable\. The topics list 1 file, /)

  bucket.state = 'read-only'
  await produce('b=1')
  await cluster.pass(20_000)
  const refusing = /^problem: The archive fails for 1 partition \(orders\/0\)\. The bucket is read-only\.$/
  await expectFindings(refusing)
  bucket.state = 'down'
  await cluster.pass(10_000)
  const down = /^problem: The archive is unusable at brokers 1, 2 and 3\. The bucket is down\.$/
  await expectFindings(down)
  const [archive, [partition], health] = await inputs()
  assert.ok(partition!.archive!.overdueMs! > 20_000)
  for (const backlog of [{ overdueMs: 900_000 }, { backlogBytes: 2 * MIB }]) {
    const behind = {
      ...partition!,
      config: { localRetentionBytes: MIB },
      archive: { ...partition!.archive!, ...backlog },
    }
    assert.match(
      checkArchive(archive, [behind], health)[1]!.sentence,
      /^The archive is behind for 1 partition .* s old\.$/,
    )
  }

  await cluster.finish(alter({ localRetentionMs: null, archiveWithinMs: 3_600_000 }))
  bucket.state = 'up'
  await cluster.pass(20_000)
  await expectFindings(/^ok: /)
  const { backlogMs, overdueMs } = leader().archiveStatus!
  assert.deepEqual([backlogMs! > 40_000, overdueMs], [true, 0])

  const rest = [[], health] as const
  const brokers = [
    { id: '1', target: 's3://a', keepsVersions: true },
    { id: '2', target: 's3://b' },
    { id: '3', target: 's3://b' },
  ]
  assert.deepEqual(
    checkArchive({ ...(archive as object), brokers } as never, ...rest).map(({ sentence }) => sentence),
    [
      'The archive targets differ: s3://a at broker 1; s3://b at brokers 2 and 3.',
      'The bucket of s3://a keeps earlier versions of files, so erased and expired records stay in it.',
    ],
  )
  assert.deepEqual(checkArchive({ ...(archive as object), inUse: false, brokers } as never, ...rest), [])

  const follower = cluster.others(cluster.leaderOf(topic))[0]!
  await cluster.kill(cluster.leaderOf(topic))
  const [state] = await cluster.finish(cluster.ports(follower).topics.describe(topic))
  assert.deepEqual([state!.highWatermark, state!.archive], [2, undefined], 'Only a leader knows the backlog.')
})

test('doctor tells unknown files from missing ones, and says why the files of a deleted topic stay', async (t) => {
  const { cluster, bucket, produce, released, expectFindings } = await examined(t)
  await produce('a=1')
  await released()
  const [name] = bucket.blocks as [string]
  const file = bucket.files.get(name)!
  bucket.files.set(name.replace('.parquet', '-copy.parquet'), file)
  await cluster.pass(80_000)
  await expectFindings(/^warning: The archive has files that the log does not know, .* \(orders\/0\)/)
  bucket.files.delete(name)
  await cluster.pass(30_000)
  await expectFindings(/^problem: The archive has missing or corrupt files of 1 partition \(orders\/0\)/)

  const { archive, topics } = cluster.ports(1)
  await cluster.finish(archive.setDeletionsPaused(true, BY_OPERATOR))
  await cluster.finish(topics.delete('orders', undefined, BY_OPERATOR))
  await cluster.pass(20_000)
  await expectFindings(/^warning: Deletions in the archive are paused.* The files of 1 deleted topic stay/)
  bucket.state = 'down'
  await cluster.finish(archive.setDeletionsPaused(false, BY_OPERATOR))
  await cluster.pass(10_000)
  await expectFindings(
    /^problem: The archive is unusable/,
    /^warning: The files of 1 deleted topic stay in the archive\.$/,
  )
})
