import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { createSynodClient, type GroupRecord, type RecordInput } from 'synod-client'
import { WebSocket } from 'ws'
import { commandsAt } from '../../../cli/run-command.ts'
import { within } from '../../../support/eventually.ts'
import { pluck, upTo } from '../../../support/lists.ts'
import { test } from '../../../support/runner/tiers.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { QUEUE, startGroupBroker } from './group-broker.ts'

const HOUR_MS = 3_600_000

test('a queue in front of an API @long', async (t) => {
  const { api, url, scene } = await startGroupBroker(t)
  const client = createSynodClient(url, { WebSocket, onWarning() {} })
  const run = commandsAt(url)

  async function fill(topic: string, config: object, count: number, record: RecordInput): Promise<void> {
    await client.createTopic(topic, { config: { priorities: 3 } })
    await api.put(`/v1/topics/${topic}/groups/g`).send({ mode: 'queue', config }).expect(201)
    await client.ingest(
      topic,
      upTo(count).map(() => record),
      { loadId: topic },
    )
  }

  /** A worker whose jobs run until the test finishes them. */
  function work(t: TestContext, topic: string, concurrency: number) {
    const stop = new AbortController()
    const jobs: { record: GroupRecord; finish: () => void }[] = []
    const working = client.work(
      topic,
      { group: 'g', concurrency, signal: stop.signal, stopTimeoutMs: 0 },
      (record) => new Promise<void>((finish) => jobs.push({ record, finish })),
    )
    t.after(async () => {
      stop.abort()
      await working
    })
    const started = async (count: number) => {
      await within(30_000, () => assert.ok(jobs.length >= count))
      return pluck(pluck(jobs, 'record'), 'text').join(' ')
    }
    return { jobs, started }
  }

  await t.test('starts an urgent job behind 100,000 others next', async (t) => {
    await fill('long', {}, 100_000, { text: 'usual' })
    const { jobs, started } = work(t, 'long', 1)
    await started(1)
    await client.produce('long', [{ text: 'urgent', priority: 0 }])
    jobs[0]!.finish()
    await started(2)
    // A transaction leaves a gap, so the coordinator must read ahead to find this one.
    await client.transact([{ topic: 'long', text: 'committed', priority: 0 }])
    jobs[1]!.finish()
    assert.equal(await started(3), 'usual urgent committed')
  })

  await t.test('keeps a place of maxOpen for an urgent job', async (t) => {
    await fill('full', { maxOpen: 3 }, 10, { text: 'usual' })
    const { started } = work(t, 'full', 5)
    await started(2)
    await client.produce('full', [{ text: 'urgent', priority: 0 }])
    assert.equal(await started(3), 'usual usual urgent')
  })

  await t.test('starts a small tenant’s job behind 10,000 of a tenant at its limit next', async (t) => {
    await fill('tenants', { concurrencyPerKey: 2 }, 10_000, { key: 'large', text: 'large' })
    await client.produce('tenants', [
      { key: 'small', text: 'small' },
      { key: 'other', text: 'lazy', priority: 2 },
    ])
    const { jobs, started } = work(t, 'tenants', 6)
    assert.equal(await started(4), 'large large small lazy')
    await client.produce('tenants', [{ key: 'large', text: 'urgent', priority: 0 }, { text: 'keyless' }])
    assert.match(await started(5), /lazy keyless$/)
    jobs[0]!.finish()
    assert.match(await started(6), /keyless urgent$/)
  })

  await t.test('keeps its settings and priorities across a backup', async (t) => {
    await fill('saved', { concurrencyPerKey: 1, ratePerSecond: 999.5 }, 50, { key: 'a', text: 'a' })
    await client.produce('saved', [{ key: 'b', text: 'b' }])
    await work(t, 'saved', 2).started(2)
    await client.produce('saved', [{ key: 'a', text: 'urgent', priority: 0 }])
    const folder = tempDir(t)
    await run(`backup create ${folder} --topics saved`)
    await run(`backup restore ${folder} --topics saved --rename saved=restored`)
    assert.equal(await work(t, 'restored', 2).started(2), 'urgent b')
    const { config, lag } = (await api.get('/v1/topics/restored/groups/g')).body
    assert.deepEqual([config.ratePerSecond, lag], [999.5, 52])
  })

  await t.test('is held by a release, shows that, and goes on when it is resumed', async (t) => {
    const { name, group, fetch } = await scene([3], QUEUE)
    const { jobs, started } = work(t, name, 1)
    await started(1)
    jobs[0]!.record.release({ delayMs: HOUR_MS, holdGroup: true })
    jobs[0]!.finish()
    await within(30_000, async () => {
      const { heldUntil, verdict, running } = (await api.get(group)).body
      assert.ok(Date.parse(heldUntil) > Date.now())
      assert.deepEqual([verdict.state, running], ['limited', 0])
      assert.match(verdict.message, /holdGroup/)
    })
    assert.deepEqual([(await fetch('wait=0s')).why, jobs.length], ['limited', 1])
    await run(`group resume ${name} g`)
    assert.equal(await started(2), 'job 0 job 1')
  })

  await t.test('is held over HTTP, and refuses a hold that cannot work', async () => {
    const [queue, ordered] = [await scene([3], QUEUE), await scene([1], {})]
    const [{ delivery }, other] = [await queue.fetch('limit=1'), await queue.fetch('limit=1')]
    const hold = { delivery, rest: 'released', holdGroup: true }
    await queue.settle({ ...hold, rest: 'done' }).expect(400)
    await queue.settle({ ...hold, delayMs: 13 * HOUR_MS }).expect(400)
    await ordered.settle({ ...hold, delivery: (await ordered.fetch()).delivery }).expect(400)
    assert.equal((await queue.fetch(`released=${delivery}&delay=1h&holdGroup=true&wait=0s`)).why, 'limited')
    await api.patch(queue.group).send({ paused: false }).expect(200)
    await queue.settle({ ...hold, delivery: other.delivery, delayMs: HOUR_MS }).expect(200)
    assert.equal((await queue.fetch('wait=0s')).why, 'limited')
  })

  await t.test('can get and lose concurrencyPerKey while it runs', async (t) => {
    // With a selection, the coordinator has read ahead before it needed the keys.
    const { name, produce, fetch } = await scene([0], { ...QUEUE, selection: { keyPrefixes: ['k'] } })
    await produce(...upTo(50).map(() => ({ key: 'k1', text: 'large' })), { key: 'k2', text: 'small' })
    await fetch('limit=1')
    await run(`group set ${name} g concurrencyPerKey=1`)
    const { started } = work(t, name, 50)
    assert.equal(await started(2), 'large small')
    await run(`group set ${name} g concurrencyPerKey=null`)
    await started(50)
  })

  await t.test('takes a slow rate from the command, and obeys a faster one at once', async () => {
    const { name, fetch } = await scene([2], QUEUE)
    await run(`group set ${name} g ratePerSecond=0.0001`)
    assert.deepEqual((await fetch()).ids, ['0@0'])
    assert.equal((await fetch('wait=0s')).why, 'limited')
    await run(`group set ${name} g ratePerSecond=100`)
    assert.deepEqual((await fetch()).ids, ['0@1'])
  })
})
