import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkGroups } from '../../../src/cli/doctor/groups.ts'
import { PARKING_QUEUE, QUEUE, startGroupBroker } from '../../api/http/groups/group-broker.ts'
import { eventually } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { NO_QUORUM, startFaultyProxy } from '../faulty-proxy.ts'
import { clusterAt, commandsAt } from '../run-command.ts'

test('synod group, on single records', async (t) => {
  const { api, scene, url } = await startGroupBroker(t)
  const proxy = await startFaultyProxy(t, url)
  const run = (words: string, ...more: string[]) => commandsAt(proxy.url)(`group ${words}`, ...more)

  await t.test('creates a group with a selection, and shows it', async () => {
    const { name, produce, fetch } = await scene([1])
    await produce(...['ada', 'bob', 'eu.1', 'eu.2'].map((key, total) => ({ key, value: { total } })))
    const shown =
      /\nIt delivers only records with the key "ada" or a key that begins with "eu\.", if they match "total<3"\./
    assert.match(await run(`create ${name} g --key ada --key-prefix eu. --filter total<3`), shown)
    assert.match(await run(`show ${name} g`), shown)
    assert.deepEqual((await fetch()).ids, ['0@1', '0@3'])
  })

  await t.test('shows what runs and what waits, and retries or parks by error', async () => {
    const { name, fetch, settle } = await scene([4], QUEUE)
    const { delivery } = await fetch('member=ann')
    const reasons = ['order 7 not found', 'order 8 not found', 'mailbox full']
    await settle({
      delivery,
      failed: reasons.map((reason, offset) => ({ record: `0@${offset}`, reason, delayMs: 7_000_000 })),
    })
    assert.match(
      await run(`show ${name} g`),
      /3 records have failed.*Running longest: record 0@3, for .* at ann/s,
    )
    assert.match(await run(`errors ${name} g`), /delayed +2 +order \* not found\ndelayed +1 +mailbox full/)
    assert.match(
      await run(`records ${name} g`),
      /^0@3 job 3\n {2}running for .* at ann, attempt 1\n0@0 job 0\n {2}delayed, due in \d+ min, after 1 attempt: order 7/,
    )
    assert.equal(JSON.parse(await run(`records ${name} g --json --error`, 'mailbox full')).state, 'delayed')
    assert.equal(await run(`retry ${name} g --error`, 'order 1 not found'), 'Retrying 2 records.')
    assert.deepEqual((await fetch()).ids, ['0@0', '0@1'])
    assert.equal(await run(`park ${name} g --all`), 'Parked 1 record.')
    assert.equal(await run(`park ${name} g --all --state running`), 'Parked 3 records.')
    await assert.rejects(run(`dismiss ${name} g`), { exitCode: 64, message: /--all/ })
    await assert.rejects(run(`dismiss ${name} g --error other`), {
      exitCode: 1,
      message: /no parked record has/,
    })
    await assert.rejects(run(`dismiss ${name} g --all`), { exitCode: 64, message: /dismiss 4 parked/ })
    await assert.rejects(run(`dismiss ${name} g --error`, 'order 7 not found'), {
      exitCode: 64,
      message: /dismiss 2 parked.*1 with: order 8 not found/s,
    })
    assert.deepEqual(pluck(await checkGroups(clusterAt(url)), 'sentence'), [
      `Group g of ${name}: Parked records. 4 records wait for an operator to replay or dismiss them.`,
    ])
    await run(`dismiss ${name} g --all --yes`)
    assert.deepEqual(pluck(await checkGroups(clusterAt(url)), 'level'), ['ok'])
  })

  await t.test('redrive copies each dead letter of the group back once, unchanged', async () => {
    const dead = await scene([0, 0])
    const { name, topic, group, fetch, produce } = await scene([0, 0], PARKING_QUEUE)
    await assert.rejects(run(`redrive ${name} g`), { exitCode: 1, hint: /synod group replay/ })
    await api
      .patch(group)
      .send({ config: { deadLetterTopic: dead.name } })
      .expect(200)
    const value = '{"id": 12345678901234567890}'
    await api
      .post(`${topic}/records?key=k&partition=1`)
      .type('json')
      .set('Record-Header-trace', 't1')
      .send(value)
      .expect(201)
    await produce({ partition: 1, keyBase64: '/w==', base64: 'AP8=' }, { partition: 1, key: 'gone' })
    await dead.produce({ text: 'foreign', headers: { 'synod-from': `${name}/other/0@0` } }, { text: 'plain' })
    const failAll = async () => {
      await fetch(`wait=0&reason=no&failed=${(await fetch()).delivery}`)
      await eventually(() => api.get(group).expect(({ body }) => assert.equal(body.open, 0)))
    }
    await failAll()

    assert.match(await run(`show ${name} g`), /5 records there have not been redriven.*group redrive/s)

    const forbidden = { status: 403, body: '{"code":"forbidden","hint":""}' }
    proxy.fault = ({ path }) => (path.startsWith(`${topic}/batches`) ? forbidden : undefined)
    await assert.rejects(run(`redrive ${name} g`), { hint: /needs produce:\S+, read:\S+ and join:redrive\./ })
    const { body: progress } = await api.get(`${dead.topic}/groups/redrive.${name}.g`).expect(200)
    assert.equal(progress.running, 0)
    assert.match(progress.verdict.message, /dead letters await a look/)

    // An earlier run has stored the records, and was killed before it could say so.
    proxy.fault = async ({ path, body }) => {
      if (!path.endsWith('/settle')) return undefined
      await api
        .post(path)
        .send({ ...JSON.parse(body), done: [] })
        .expect(200)
      const isStored = (await api.get(topic)).body.partitions[1].highWatermark > 3
      return isStored ? forbidden : undefined
    }
    await assert.rejects(run(`redrive ${name} g`))
    proxy.fault = () => {}
    await run(`redrive ${name} g`)
    assert.match(await run(`redrive ${name} g`), /no new dead letters/)
    assert.match(await run(`show ${name} g`), /No dead letter awaits a redrive/)

    const { text, body } = await api.get(`${topic}/records?from=earliest`).expect(200)
    const contents = body.records.map((record: { headers?: object }) =>
      JSON.stringify([
        { ...record, offset: 0, headers: undefined },
        { ...record.headers, 'synod-from': undefined },
      ]),
    )
    assert.deepEqual(contents.slice(3).sort(), contents.slice(0, 3).sort())
    assert.equal(text.split(value).length, 3)
    assert.match(body.records[3].headers['synod-from'], new RegExp(`^${name}/g/1@[012]$`))
    await failAll()
    assert.match(await run(`redrive ${name} g`), /^Copied 3 dead letters .* Every group of/)
    await api.delete(dead.topic)
    assert.match(await run(`show ${name} g`), /dead-letter topic \S+ does not exist/)
  })

  await t.test(
    'redrive does not bring back the old value of a key, unless the operator asks for that',
    async () => {
      const dead = await scene([0])
      const { name, topic, group, fetch, produce } = await scene([0], PARKING_QUEUE)
      await api
        .patch(topic)
        .send({ config: { keyIndex: true } })
        .expect(200)
      await api
        .patch(group)
        .send({ config: { deadLetterTopic: dead.name } })
        .expect(200)
      const failAll = async () => {
        await fetch(`wait=0&reason=no&failed=${(await fetch()).delivery}`)
        await eventually(() => api.get(group).expect(({ body }) => assert.equal(body.open, 0)))
      }
      await produce({ key: 'ada', text: 'old' }, { key: 'bob', text: 'same' })
      await failAll()
      await produce({ key: 'ada', text: 'new' })
      await assert.rejects(run(`redrive ${name} g`), { exitCode: 1, hint: /--outdated skip/ })
      await run(`redrive ${name} g --outdated skip`)
      const texts = async () =>
        pluck((await api.get(`${topic}/records?from=earliest`)).body.records as { text: string }[], 'text')
      assert.deepEqual(await texts(), ['old', 'same', 'new', 'same'])
      await failAll()
      await produce({ key: 'ada', text: 'newest' })
      await run(`redrive ${name} g --outdated copy`)
      await api.get(`${topic}/values/ada`).expect(200, 'new')
    },
  )

  await t.test('doctor does not call groups fine that it could not check', async () => {
    const incomplete = { items: [], totals: { groups: 0, problems: 0, warnings: 0 }, incomplete: true }
    for (const [fault, sentence] of [
      [{ status: 200, body: JSON.stringify(incomplete) }, /could not be checked/],
      [NO_QUORUM, /is unknown/],
    ] as const) {
      proxy.fault = () => fault
      const findings = await checkGroups(clusterAt(proxy.url))
      assert.deepEqual(pluck(findings, 'level'), ['warning'])
      assert.match(findings[0]!.sentence, sentence)
    }
  })
})
