import assert from 'node:assert/strict'
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { CONTROLLER_GROUP } from '../../../src/base/ids.ts'
import { encodeDeletion } from '../../../src/replication/storage/journal/journal-record.ts'
import { recordKey } from '../../../src/replication/storage/keys.ts'
import { runSynod } from '../../cli/run-synod.ts'
import { within } from '../../support/eventually.ts'
import { launchBroker } from '../../support/served-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, createTopic, json, produce } from '../api.ts'
import { readAll } from '../read-all.ts'
import { withMachines } from '../recovery-round.ts'

function journalFiles(folder: string): Map<string, Buffer> {
  const names = readdirSync(join(folder, 'journal')).filter((name) => /\.(?:ldb|log)$/.test(name))
  return new Map(
    names.map((name) => [join(folder, 'journal', name), readFileSync(join(folder, 'journal', name))]),
  )
}

/** Overwrites the first occurrence of the text in the journal, and returns the file. */
function overwrite(folder: string, text: string): string {
  const [path, bytes] = [...journalFiles(folder)].find(([, each]) => each.includes(text))!
  writeFileSync(path, bytes.fill(0x55, bytes.indexOf(text), bytes.indexOf(text) + text.length))
  return path
}

async function started(t: TestContext, folder: string, args: readonly string[] = []) {
  const broker = await launchBroker(folder, args)
  t.after(() => broker.stop())
  return broker
}

const stored = async (url: string, topic: string) =>
  (await readAll(url, topic, 1)).map(({ offset, value }) => `${offset} ${value}`)

test('a single broker with a damaged store names the command, which keeps every intact record at its offset', async (t) => {
  const [folder, target] = [join(tempDir(t), 'data'), join(tempDir(t), 'saved')]
  const order = async (url: string, seq: number) => {
    const headers = { 'producer-id': 'shop', 'producer-epoch': '0', 'producer-seq': String(seq) }
    assert.equal((await produce(url, 'orders', `order-${seq}.`, headers)).status, 201)
  }
  let broker = await started(t, folder)
  for (const topic of ['orders', 'untouched']) await createTopic(broker.url, topic)
  await produce(broker.url, 'untouched', 'kept')
  assert.equal((await call(broker.url, '/v1/topics/orders/groups/billing', json('PUT', {}))).status, 201)
  for (const seq of [0, 1, 2, 3]) await order(broker.url, seq)
  await broker.stop()
  // This start moves the first records into a table.
  broker = await started(t, folder)
  for (const seq of [4, 5, 6, 7]) await order(broker.url, seq)
  await broker.stop()
  for (const text of ['untouched', 'order-5.', 'order-7.']) overwrite(folder, text)
  const table = overwrite(folder, 'order-1.')
  truncateSync(table, readFileSync(table).length - 20)
  const damaged = journalFiles(folder)

  await assert.rejects(launchBroker(folder), /code 73[^]*synod salvage \S+data --to /)
  const { code, out, err } = await runSynod(['salvage', folder, '--to', target])
  assert.equal(code, 0, err)
  assert.match(out, /^partition +lost\norders\/0 +offset 1\norders\/0 +offset 5\norders\/0 +offset 7\n\n/)
  assert.deepEqual(journalFiles(folder), damaged)
  assert.match((await runSynod(['salvage', folder, '--to', target])).err, /already exists/)

  const { url } = await started(t, target)
  await produce(url, 'orders', 'new')
  assert.deepEqual(await stored(url, 'orders'), [
    ...[0, 2, 3, 4, 6].map((at) => `${at} order-${at}.`),
    '8 new',
  ])
  assert.deepEqual(await stored(url, 'untouched'), ['0 kept'])
  assert.equal((await call(url, '/v1/topics/orders/groups/billing')).status, 200)
  assert.match((await runSynod(['salvage', target, '--to', `${target}-2`])).err, /in use by another broker/)
})

test('a record that the archive has is not lost, and a lost schedule leaves the others working', async (t) => {
  const [folder, target] = [join(tempDir(t), 'data'), join(tempDir(t), 'saved')]
  const args = ['--archive-target', tempDir(t)]
  const broker = await started(t, folder, args)
  const schedule = async (url: string, text: string) =>
    assert.equal(
      (await call(url, '/v1/topics/orders/records?delay=1h', { method: 'POST', body: text })).status,
      202,
    )
  await createTopic(broker.url, 'orders', { config: { archive: true, archiveWithinMs: 1_000 } })
  await produce(broker.url, 'orders', 'archived order')
  for (const text of ['lost reminder', 'kept reminder']) await schedule(broker.url, text)
  await within(30_000, async () =>
    assert.match(
      (await runSynod(['topic', 'files', 'orders', '--json', '--url', broker.url])).out,
      /\w\.parquet/,
    ),
  )
  await broker.stop()
  for (const text of ['archived order', 'lost reminder']) overwrite(folder, text)

  const { out } = await runSynod(['salvage', folder, '--to', target])
  assert.match(out, /^partition +lost\n_synod.schedules\/\d+ +offset \d+\n\n/)
  const { url } = await started(t, target, args)
  assert.deepEqual(await stored(url, 'orders'), ['0 archived order'])
  await schedule(url, 'new reminder')
  assert.equal(((await call(url, '/v1/topics/orders/schedules')).body['items'] as unknown[]).length, 2)
})

test('a value that imitates the deletion of the metadata deletes nothing', async (t) => {
  const [folder, target] = [join(tempDir(t), 'data'), join(tempDir(t), 'saved')]
  const broker = await started(t, folder)
  await createTopic(broker.url, 'evil')
  const key = recordKey(1_000_000)
  const deletion = encodeDeletion(key, CONTROLLER_GROUP, 1, 0)
  const body = Buffer.concat([Buffer.of(1, key.length), key, Buffer.of(deletion.length), deletion])
  await call(broker.url, '/v1/topics/evil/records', { method: 'POST', body })
  await broker.stop()
  const [path, bytes] = [...journalFiles(folder)].find(([, each]) => each.includes(body))!
  writeFileSync(path, bytes.fill(0, bytes.indexOf(body) - 80, bytes.indexOf(body)))
  assert.match(
    (await runSynod(['salvage', folder, '--to', target])).out,
    /^partition +lost\nevil\/0 +offset 0\n\n/,
  )
})

test('the salvaged folder of a cluster never meets its former peers, and starts after an unsafe recovery', (t) =>
  withMachines(tempDir(t), 3, async ([first, ...others]) => {
    const { url, dataFolder, configFile } = first!
    await createTopic(url, 'orders')
    for (const value of ['first', 'second', 'third'])
      await within(30_000, async () =>
        assert.equal(
          (await produce(url, 'orders', `${value} order`, { 'idempotency-key': value })).status,
          201,
        ),
      )
    await within(30_000, async () =>
      assert.ok([...journalFiles(dataFolder).values()].some((bytes) => bytes.includes('third order'))),
    )
    await first!.kill()
    overwrite(dataFolder, 'second order')
    rmSync(join(dataFolder, 'index'), { recursive: true })
    const target = `${dataFolder}-saved`
    const { out } = await runSynod(['salvage', dataFolder, '--to', target])
    assert.match(out, /orders\/0 +all from offset 1 on[^]*The index is lost[^]*synod unsafe-recover/)

    const settings = ['--config', configFile, '--data-folder', target]
    const recover = () => runSynod(['unsafe-recover', ...settings, '--yes-lose-data'])
    first!.start(['serve', ...settings])
    assert.equal(await first!.ended, 73)
    assert.match((await recover()).err, /is running: stop it first/)
    for (const machine of others) await machine.kill()
    const recovered = await recover()
    assert.equal(recovered.code, 0, recovered.err)
    first!.start(['serve', ...settings])
    await first!.ready()
    assert.deepEqual(await stored(url, 'orders'), ['0 first order'])
  }))
