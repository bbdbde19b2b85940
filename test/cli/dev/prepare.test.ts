import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { describe, test, type TestContext } from 'node:test'
import { readClusterFile } from '../../../src/cli/dev/cluster-file.ts'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { forgetBroker, prepareCluster } from '../../../src/cli/dev/prepare.ts'
import { CommandError, EXIT } from '../../../src/cli/process/errors.ts'
import { errorOf } from '../../support/errors.ts'
import { pluck } from '../../support/lists.ts'
import { tempDir } from '../../support/temp-dir.ts'

const HOST = '127.0.0.1'

async function take(t: TestContext, port: number): Promise<void> {
  const server = createServer().listen(port, HOST)
  await once(server, 'listening')
  t.after(() => server.close())
}

/** New brokers get the next ports, which a concurrent test may be using. */
async function unlessTaken<Result>(attempt: () => Promise<Result>): Promise<Result> {
  for (let triesLeft = 20; ; triesLeft--) {
    try {
      return await attempt()
    } catch (error) {
      const isTaken = error instanceof CommandError && error.exitCode === EXIT.unavailable
      if (!isTaken || triesLeft === 0) throw error
    }
  }
}

describe('prepareCluster', () => {
  test('makes a cluster at the first start and finds the same one later', async (t) => {
    const folder = tempDir(t)
    const first = await prepareCluster(folder, { port: 0, host: HOST })
    assert.deepEqual(pluck(first.cluster.brokers, 'id'), [1, 2, 3])
    assert.deepEqual(readClusterFile(folder), first.cluster)
    const second = await prepareCluster(folder, { host: HOST })
    assert.deepEqual(second, first)
    assert.deepEqual((await prepareCluster(folder, { brokers: 3, host: HOST })).cluster, first.cluster)
  })

  test('keeps the archive target of the last start', async (t) => {
    const folder = tempDir(t)
    await prepareCluster(folder, { port: 0, host: HOST, archiveTarget: 's3://moved' })
    const { cluster, notes } = await prepareCluster(folder, { port: 0, host: HOST })
    assert.equal(cluster.archiveTarget, 's3://moved')
    assert.match(notes.join(), /The archive is at s3:\/\/moved/)
  })

  test('assigns consecutive public ports from --port', async (t) => {
    const folder = tempDir(t)
    const [port = 0] = await freePorts(1, HOST, new Set())
    const { cluster } = await prepareCluster(folder, { brokers: 1, port, host: HOST })
    assert.equal(cluster.brokers[0]?.publicPort, port)
    const moved = await prepareCluster(folder, { port: 0, host: HOST })
    assert.notEqual(moved.cluster.brokers[0]?.publicPort, port)
    assert.equal(moved.cluster.clusterSecret, cluster.clusterSecret)
    assert.equal(moved.cluster.brokers[0]?.internalPort, cluster.brokers[0]?.internalPort)
  })

  test('adds brokers to a cluster, and never under the id of one that was removed', async (t) => {
    const { folder, cluster, grown } = await unlessTaken(async () => {
      const folder = tempDir(t)
      const { cluster } = await prepareCluster(folder, { brokers: 3, port: 0, host: HOST })
      return { folder, cluster, grown: await prepareCluster(folder, { brokers: 5, host: HOST }) }
    })
    assert.deepEqual(grown.cluster.brokers.slice(0, 3), cluster.brokers)
    assert.deepEqual(pluck(grown.cluster.brokers, 'id'), [1, 2, 3, 4, 5])
    assert.equal(new Set(grown.cluster.brokers.flatMap((broker) => Object.values(broker))).size, 20)
    for (const id of [4, 5]) mkdirSync(join(folder, `broker-${id}`))
    await forgetBroker(folder, '5')
    const again = await unlessTaken(() => prepareCluster(folder, { brokers: 5, host: HOST }))
    assert.deepEqual(pluck(again.cluster.brokers, 'id'), [1, 2, 3, 4, 6])
  })

  test('replaces a Kafka port that is taken, unless the user has named it', async (t) => {
    const folder = tempDir(t)
    const before = (await prepareCluster(folder, { brokers: 1, port: 0, host: HOST })).cluster.brokers[0]!
    const kafkaPort = before.kafkaPort!
    const other = createServer().listen(kafkaPort, HOST)
    t.after(() => other.close())
    await once(other, 'listening')
    await assert.rejects(
      prepareCluster(folder, { port: 0, kafkaPort, host: HOST }),
      /is taken by another process/,
    )
    const { cluster, notes } = await prepareCluster(folder, { port: 0, host: HOST })
    assert.notEqual(cluster.brokers[0]!.kafkaPort, kafkaPort)
    assert.match(notes.join(), /Kafka clients get/)
  })

  test('explains how to shrink a cluster', async (t) => {
    const folder = tempDir(t)
    await prepareCluster(folder, { brokers: 3, port: 0, host: HOST })
    await assert.rejects(
      prepareCluster(folder, { brokers: 2, host: HOST }),
      errorOf(CommandError, {
        exitCode: EXIT.usage,
        message: /has 3 brokers, not 2/,
        hint: /synod broker remove/,
      }),
    )
  })

  test('rejects an invalid broker count or port range', async (t) => {
    const isUsage = errorOf(CommandError, { exitCode: EXIT.usage })
    await assert.rejects(prepareCluster(tempDir(t), { brokers: 0, host: HOST }), isUsage)
    await assert.rejects(prepareCluster(tempDir(t), { brokers: 8, host: HOST }), isUsage)
    await assert.rejects(prepareCluster(tempDir(t), { port: 65_534, host: HOST }), isUsage)
  })

  test('names a public port that is taken and what to do', async (t) => {
    const [port = 0] = await freePorts(1, HOST, new Set())
    await take(t, port)
    await assert.rejects(
      prepareCluster(tempDir(t), { brokers: 1, port, host: HOST }),
      errorOf(CommandError, {
        exitCode: EXIT.unavailable,
        message: `Port ${port} on ${HOST} is taken by another process.`,
        hint: /--port 0/,
      }),
    )
  })

  test('picks new internal ports if one is taken, and reports it', async (t) => {
    const folder = tempDir(t)
    const { cluster } = await prepareCluster(folder, { port: 0, host: HOST })
    const before = cluster.brokers.map(({ internalPort }) => internalPort)
    await take(t, before[1] ?? 0)
    const again = await prepareCluster(folder, { host: HOST })
    assert.equal(again.notes.length, 1)
    assert.notDeepEqual(
      again.cluster.brokers.map(({ internalPort }) => internalPort),
      before,
    )
    assert.deepEqual(readClusterFile(folder), again.cluster)
  })
})
