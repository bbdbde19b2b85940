import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import type { Author } from '../../../../src/services/access/principal.ts'
import { readAll, TestCluster } from '../../../support/cluster.ts'
import { upTo } from '../../../support/lists.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { test } from '../../../support/runner/tiers.ts'
import { Bucket, MIB } from './scene.ts'

const RATE = 10
const GREEDY: Author = { principal: 'jwt:shop/ada' }
const MODEST: Author = { principal: 'jwt:bank/luc' }
const HOLDER = { group: 'key', caller: '', isAdmin: false }

/** One broker with the default budget, whose requests to the store are counted. */
async function counted(t: TestContext) {
  const bucket = new Bucket()
  const config = {
    archive: { graceMs: 8_000, requestsPerSecond: RATE },
    overrides: { archiveUploadMs: 2_000 },
  }
  const cluster = await TestCluster.start(t, { size: 1, archive: () => bucket, config })
  const methods = ['put', 'get', 'list', 'remove', 'keepsVersions'] as const
  const mocks = methods.map((name) => t.mock.method(bucket, name).mock)
  const { metadata } = cluster.broker(1).node
  // The renewal of a claim takes four requests, which no caller causes.
  const count = () =>
    mocks.reduce((sum, each) => sum + each.callCount(), -4 * metadata.archive.claims.generation)
  const ports = cluster.ports(1)
  return {
    cluster,
    bucket,
    ports,
    metadata,
    async create(name: string, partitions: number, by: Author, more: Partial<TopicConfig> = {}) {
      const spec = {
        partitions,
        replicationFactor: 1,
        config: { archive: true, archiveWithinMs: 1_000, ...more },
      }
      return (await cluster.finish(ports.topics.create(name, spec, by))).topic
    },
    fill: (topic: Topic, value = 'v') =>
      cluster.finish(
        Promise.all(topic.partitions.map(({ partition }) => cluster.append(1, topic, value, { partition }))),
      ),
    assertArchived(topic: Topic) {
      for (const { group } of topic.partitions) {
        const { archiveStatus, logEnd } = cluster.broker(1).partition(group)!
        assert.equal(archiveStatus!.archivedBelow, logEnd)
      }
    },
    /** A budget holds five seconds, and the last piece of work may overdraw it by `lastCount`. */
    async assertRate(perSecond: number, work: () => Promise<unknown>, lastCount = 5) {
      const [before, startMs] = [count(), cluster.clock.nowMs()]
      await work()
      const [made, seconds] = [count() - before, (cluster.clock.nowMs() - startMs) / 1_000]
      assert.ok(made <= perSecond * (seconds + 5) + lastCount, `${made} requests in ${seconds} s`)
    },
  }
}

test('hasty uploads stay within the budget of their issuer, and delay neither other tenants nor a large backlog @long', async (t) => {
  const { cluster, create, fill, assertRate, assertArchived } = await counted(t)
  const hasty = [await create('a', 16, GREEDY), await create('b', 16, { principal: 'jwt:shop/bob' })]
  const [other, large] = [
    await create('c', 1, MODEST),
    await create('d', 1, GREEDY, { localRetentionBytes: MIB }),
  ]
  await assertRate(RATE, async () => {
    for (const _ of upTo(15)) {
      for (const topic of hasty) await fill(topic)
      await cluster.pass(1_100)
    }
  })
  await fill(other)
  await fill(large, 'x'.repeat(MIB / 2))
  await cluster.until(() => [other, large].forEach(assertArchived), { withinMs: 2_000 })
  await cluster.until(() => hasty.forEach(assertArchived))
})

test('a key’s own requestsPerSecond bounds the uploads of its topics @long', async (t) => {
  const { cluster, ports, create, fill, assertRate } = await counted(t)
  const spec = { name: 'tenant', grants: ['admin' as const], limits: { requestsPerSecond: 2 } }
  const { value: key } = await cluster.finish(ports.access.createApiKey(spec, BY_OPERATOR))
  const topic = await create('a', 8, { principal: `api-key:${key.id}`, keyId: key.id })
  await assertRate(2, async () => {
    for (const _ of upTo(15)) await fill(topic).then(() => cluster.pass(1_100))
  })
})

test('status requests, checks of new topics, verifications and failing reads are bounded @long', async (t) => {
  const { cluster, bucket, ports, create, fill, assertRate } = await counted(t)
  const topic = await create('a', 1, GREEDY, { localRetentionMs: 1_000 })
  await fill(topic)
  await cluster.until(() =>
    assert.equal(cluster.broker(1).partition(topic.partitions[0]!.group)!.localStart, 1),
  )
  const repeated = (count: number, call: () => Promise<unknown>) => () =>
    cluster.finish(upTo(count).reduce<Promise<unknown>>((last) => last.then(call), Promise.resolve()))
  const spec = { partitions: 1, replicationFactor: 1, config: { archive: true } }
  const ref = { topic, partition: 0, holder: HOLDER }
  await assertRate(
    0,
    repeated(60, () => ports.topics.checkCreate('b', spec, GREEDY)),
  )
  await assertRate(
    RATE,
    repeated(60, () => ports.archive.describe()),
  )
  await assertRate(
    RATE,
    repeated(60, () => ports.archive.files(ref, { from: 1, limit: 1, verifies: true })),
  )
  await assertRate(
    RATE,
    repeated(60, () => assert.rejects(ports.archive.repair(ref, 'none'), { code: 'not-found' })),
  )

  bucket.files.delete(bucket.blocks[0]!)
  let paidBytes = 0
  const holder = { ...HOLDER, payForDownload: (bytes: number) => void (paidBytes += bytes) }
  const read = () =>
    assert.rejects(ports.log.read({ ...readAll(topic), holder }), { code: 'archive-damaged' })
  // Each also looks at the marker.
  await assertRate(2 * 20 * RATE, repeated(2_000, read))
  assert.equal(paidBytes, 2_000 * 8_192)
})

test('erasures and the deletion of a wide topic are paced, and another tenant’s deletion does not wait for them @long', async (t) => {
  const { cluster, ports, metadata, create, assertRate } = await counted(t)
  const [wide, narrow] = [await create('a', 120, GREEDY), await create('b', 1, MODEST)]
  await assertRate(RATE, async () => {
    const { id } = await cluster.finish(ports.operations.erase('a', [], GREEDY))
    await cluster.until(() => assert.equal(metadata.operation(id)!.state, 'done'), { withinMs: 120_000 })
  })
  const { deleted } = metadata.archive
  const deleting = async () => {
    for (const name of 'ab') await cluster.finish(ports.topics.delete(name, undefined, BY_OPERATOR))
    await cluster.until(() => assert.equal(deleted.get(narrow.id), undefined))
    assert.ok(deleted.get(wide.id))
    await cluster.until(() => assert.equal(deleted.size, 0), { withinMs: 60_000 })
  }
  await assertRate(RATE, deleting, 22)
})

test('a tenant with 1,000 deleted topics gets no new archive, and others still do @long', async (t) => {
  const { metadata, create } = await counted(t)
  const rows = upTo(1_000).map((n) => ({ id: `${n}`, name: 'a', partitionCount: 1, payer: 'jwt:shop' }))
  t.mock.method(metadata.archive.deleted, 'values', () => rows.values())
  await assert.rejects(create('a', 1, GREEDY), { code: 'archive-not-ready' })
  await create('b', 1, MODEST)
})
