import assert from 'node:assert/strict'
import { createSynodClient } from 'synod-client'
import { commandsAt } from '../../../cli/run-command.ts'
import { within } from '../../../support/eventually.ts'
import { pluck } from '../../../support/lists.ts'
import { test } from '../../../support/runner/tiers.ts'
import { startGroupBroker } from './group-broker.ts'

test('a topic with priorities @long', async (t) => {
  const { api, url } = await startGroupBroker(t)
  const client = createSynodClient(url)
  const config = { priorities: 3 }
  const create = (topic: string) => client.createTopic(topic, { config })
  const counts = async (topic: string) =>
    pluck(
      (await api.get(`/v1/topics/${topic}`)).body.partitions as { highWatermark: number }[],
      'highWatermark',
    )
  const stored = async (topic: string) => (await client.readPage(topic, { from: 'earliest' })).records

  await t.test('takes the priority, or the middle one, from every way to produce', async () => {
    await create('ways')
    const path = '/v1/topics/ways'
    for (const priority of [0, undefined, 2]) {
      const query = priority === undefined ? {} : { priority }
      const text = String(priority ?? 1)
      const record = { key: 'ada', text, ...query }
      await client.produce('ways', [record])
      await client.produceBytes('ways', Buffer.from(text), { contentType: 'text/plain', priority })
      await client.ingest('ways', [record], { loadId: text })
      await client.transact([{ topic: 'ways', ...record }])
      await client.produceLater('ways', record, { delayMs: 0 })
      await api.post(`${path}/lines`).query(query).type('text/plain').send(text).expect(201)
      await api
        .post(`${path}/ingest?receipts=false`)
        .type('application/x-ndjson')
        .send(JSON.stringify(record))
        .expect(200)
      const option = priority === undefined ? '' : ` --priority ${priority}`
      await commandsAt(url)(`schedule set ways s${text} ${text} --text --delay 1ms${option}`)
    }
    await within(30_000, async () => assert.equal((await stored('ways')).length, 3 * 8))
    for (const { partition, text } of await stored('ways')) assert.equal(text, String(partition))
  })

  await t.test('refuses a bad priority, and stores nothing', async () => {
    await create('strict')
    await client.createTopic('plain')
    for (const [topic, record, message] of [
      ['strict', { priority: 3 }, /priority 3.*priorities=3/],
      ['strict', { priority: -1 }, /not a priority/],
      ['strict', { priority: 0.5 }, /not a priority/],
      ['strict', { priority: 0, partition: 0 }, /`priority` and `partition`/],
      ['plain', { priority: 0 }, /priority 0.*no priorities/],
      ['missing', { priority: 0 }, /no topic/],
    ] as const)
      await assert.rejects(client.produce(topic, [{ text: 'good' }, record]), message)
    assert.deepEqual([await counts('strict'), await counts('plain')], [[0, 0, 0], [0]])
    await api.get('/v1/topics/missing').expect(404)
  })

  await t.test('refuses settings that contradict them, and names both', async () => {
    await create('fixed')
    for (const [name, change] of Object.entries<{ partitions?: number; config?: object }>({
      keyIndex: { config: { keyIndex: true } },
      cleanup: { config: { cleanup: 'compact' } },
      partitions: { partitions: 4 },
    })) {
      const created = await api
        .put('/v1/topics/never')
        .send({ ...change, config: { ...config, ...change.config } })
      const changed = await api.patch('/v1/topics/fixed').send(change)
      for (const { body } of [created, changed])
        assert.match(body.detail, new RegExp(`priorities=3 and ${name}=`))
    }
    await api.get('/v1/topics/never').expect(404)
    const { body } = await api.patch('/v1/topics/fixed').send({ config: { priorities: null } })
    assert.match(body.detail, /cannot be changed/)
  })

  await t.test('keeps the priority of a dead letter', async () => {
    await Promise.all(['failing', 'dead'].map(create))
    await client.produce(
      'failing',
      [0, 2, 2].map((priority) => ({ key: 'ada', text: 'x', priority })),
    )
    const group = '/v1/topics/failing/groups/g'
    await api
      .put(group)
      .send({ mode: 'queue', config: { maxAttempts: 1, deadLetterTopic: 'dead' } })
      .expect(201)
    const { delivery } = (await api.post(`${group}/fetch`)).body
    await api.post(`${group}/settle`).send({ delivery, rest: 'failed' }).expect(200)
    await within(30_000, async () => assert.deepEqual(await counts('dead'), [1, 0, 2]))
  })
})
