import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandsAt } from '../../cli/run-command.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { pluck, upTo } from '../../support/lists.ts'
import { startSynod } from './work-scene.ts'

test('tail, produce, work and the admin commands continue at another broker of --url after kill -9', async (t) => {
  const cluster = await startDev(t, { args: ['--no-restart'] })
  const urls = pluck(cluster.brokers(), 'url')
  const run = commandsAt(...urls)
  const synod = (line: string) => startSynod(t, urls.join(), cluster.folder, line)
  await run('topic create orders --partitions 3')
  const reader = synod('tail orders --from earliest')
  const worker = synod('work orders --group mailer -- awk 1')
  const producer = synod('produce orders --batch 10')
  const lines = upTo(200).map((index) => `order-${index}\n`)
  const ordersIn = (text: string) => (text.match(/order-\d+\n/g) ?? []).sort()

  producer.child.stdin.write(lines.slice(0, 20).join(''))
  await Promise.all([reader.prints(/order-19\n/), worker.prints(/order-19\n/)])
  // The broker dies while these are on their way.
  producer.child.stdin.write(lines.slice(20, 150).join(''))
  cluster.kill('1')
  producer.child.stdin.end(lines.slice(150).join(''))

  assert.equal(await producer.code, 0, producer.said.err)
  assert.match(producer.said.out, /^Stored 200 records/)
  await within(60_000, () => assert.deepEqual(ordersIn(reader.said.out), lines.toSorted()))
  // A worker may get a record twice.
  await within(60_000, () => assert.deepEqual([...new Set(ordersIn(worker.said.out))], lines.toSorted()))
  assert.deepEqual(ordersIn(`${await run('topic export orders')}`.replaceAll('"', '\n')), lines.toSorted())
  assert.match(await run('topic set orders retentionMs=60000 --yes'), /^Changed orders/)
  assert.match(await run('whoami'), new RegExp(`at ${urls[1]} `))
  assert.equal(await run('group list --json').then((text) => JSON.parse(text).groups[0].name), 'mailer')
})
