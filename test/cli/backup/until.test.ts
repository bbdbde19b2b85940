// `restore --until` keeps the rule of backups, or says what it cannot keep.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { startBackupScene, timeBetween } from './backup-scene.ts'
import { createQueue, finishJob, kafkaProducer, take, textsOf, WITH_KAFKA } from './work-chain.ts'

test('jobs and schedules whose outputs are cut off wait again, and a group without an earlier backup is named', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  await source.topic('jobs', 3)
  await source.topic('results', 0)
  await createQueue(source, 'jobs')
  await source.direct('schedule set results reminder scheduled --delay 1h')
  const beforeAll = await timeBetween()
  await finishJob(source, ['results'])
  const { id } = await backUp()
  await source.direct('group create jobs newcomer --from latest')
  const time = await timeBetween()
  await finishJob(source, ['results'])
  await source.direct('schedule run results reminder')
  await eventually(async () => assert.equal((await textsOf(source, 'results')).length, 3))
  await backUp()

  const text = await restore(`--until ${time}`)
  assert.match(
    text,
    new RegExp(`2 groups, 1 schedule .*go back to the backup ${id}.*groups of jobs, .*: newcomer\\.`, 's'),
  )
  assert.deepEqual(
    [await textsOf(fresh, 'results'), (await take(fresh, 'jobs')).texts],
    [['v0'], ['v1', 'v2']],
  )
  assert.match(await fresh.direct('schedule list results'), /reminder/)
  assert.match(
    await restore(`--until ${beforeAll} --topics jobs --rename jobs=early`),
    /no backup from before .*groups of jobs, .*: workers\./s,
  )
})

test('a transaction with records on both sides of the time is left out, also if its topics are restored one by one', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t, WITH_KAFKA)
  for (const name of ['a', 'b']) await source.topic(name, 0)
  const [first, second] = [await kafkaProducer(t, source, 'first'), await kafkaProducer(t, source, 'second')]
  const [straddling, whole] = [await first('straddling', 'a'), await second('whole', 'a', 'b')]
  await source.put('a', { text: 'plain' })
  const time = await timeBetween()
  await straddling.send({ topic: 'b', messages: [{ value: 'straddling' }] })
  await Promise.all([straddling.commit(), whole.commit()])
  await backUp()
  for (const name of ['a', 'b'])
    assert.doesNotMatch(await restore(`--until ${time} --topics ${name}`), /in part/)
  assert.deepEqual([await textsOf(fresh, 'a'), await textsOf(fresh, 'b')], [['plain', 'whole'], ['whole']])

  await source.direct('topic erase a whole --yes')
  const { id } = await backUp()
  assert.match(
    await restore(`--until ${time} --backup ${id} --rename a=c --rename b=d`),
    /wrote to a around that time may be restored in part/,
  )
})
