import assert from 'node:assert/strict'
import { exec } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import WebSocket from 'ws'

import type { Schemas } from '../../../console/api/types.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import {
  accessibilityFindings,
  findingsInBothLooks,
  openPage,
  startBrowser,
  WITH_BROWSER,
} from './support/browser.ts'
import { ask } from './support/sample-data.ts'

const GROUPS = '/v1/topics/orders/groups'

test('consumer groups, brokers and operations', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  // With fewer shards, the drain is shorter.
  const cluster = await startLocalDev(t, { brokers: 4, flags: { groupShards: '2' } })
  const { url } = cluster.broker('1')
  await ask(url, 'PUT /v1/topics/orders', {})
  await ask(url, 'POST /v1/topics/orders/batches', {
    records: ['ada', 'bob', 'eve'].map((text) => ({ text })),
  })
  const page = await openPage(t, browser, `${url}/console/topics/orders#tab=groups`)
  const dialog = page.getByRole('dialog')
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const follow = (name: string) => page.getByRole('link', { name, exact: true }).first().click()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click()
  const confirm = async (name: string) => {
    await dialog.getByRole('button', { name, exact: true }).click()
    await dialog.waitFor({ state: 'detached' })
  }
  const status = async (group: string) => (await ask(url, `GET ${GROUPS}/${group}`)) as Schemas['GroupStatus']
  const failNext = async (group: string, limit: number) => {
    const { delivery } = (await ask(url, `POST ${GROUPS}/${group}/fetch?limit=${limit}`)) as {
      delivery: string
    }
    await ask(url, `POST ${GROUPS}/${group}/fetch?wait=0&reason=mailbox+full&failed=${delivery}`)
  }

  await t.test('the command of the empty tab creates a group, whose settings can be changed', async () => {
    await see('No consumer groups yet')
    await promisify(exec)(await page.locator('pre').innerText())
    await follow('mailer')
    await see(/No workers\. 3 records behind in orders/)
    await see('3 records are in line for a worker.')
    await press('Change maxAttempts')
    await dialog.getByRole('spinbutton').fill('1')
    await confirm('Change')
    assert.equal((await status('mailer')).config.maxAttempts, 1)
  })

  await t.test('parked records show their reason, and can be replayed', async () => {
    await failNext('mailer', 1)
    await see('mailbox full')
    assert.match((await page.getByRole('link', { name: '0@0' }).getAttribute('href'))!, /orders#at=0:0$/)
    assert.deepEqual(await accessibilityFindings(page), [])
    await press('Replay')
    await confirm('Replay')
    await see('Replayed 1 record.')
    assert.equal((await status('mailer')).parked, 0)
  })

  await t.test('a seek shows its effect first, and skips a failing record', async () => {
    await ask(url, `PUT ${GROUPS}/billing`, {})
    const { delivery } = (await ask(url, `POST ${GROUPS}/billing/fetch?limit=1`)) as { delivery: string }
    await ask(url, `POST ${GROUPS}/billing/settle`, {
      delivery,
      failed: [{ record: '0@0', delayMs: 600_000 }],
    })
    await follow('Consumer groups')
    await follow('billing')
    await see(/Stuck\..*Partition 0 waits for record 0@0/)
    await press('Skip the failing record of partition 0')
    await see('The group skips 1 record.')
    assert.equal((await status('billing')).lag, 3)
    await confirm('Seek')
    assert.equal((await status('billing')).lag, 2)
    await page
      .getByRole('img', { name: /^The lag is 2 records/ })
      .or(page.getByText('Steady at 2 records'))
      .waitFor()
  })

  await t.test('a member is removed, and the group is deleted', async (own) => {
    const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`)
    own.after(() => socket.terminate())
    await once(socket, 'open')
    const subscription = {
      topic: 'orders',
      group: { name: 'billing', member: 'worker-1' },
      credit: { records: 1, bytes: 1 },
    }
    socket.send(JSON.stringify({ type: 'subscribe', id: '1', sid: 'a', ...subscription }))
    await see('worker-1')
    // A crashed member keeps its partitions until its lease ends.
    socket.terminate()
    await press('Remove worker-1')
    await confirm('Remove')
    assert.deepEqual((await status('billing')).members, [])
    await press('Delete group')
    await dialog.getByLabel('Type billing to confirm').fill('billing')
    await confirm('Delete')
    await see('The only group')
  })

  const kafka = new Kafka({ brokers: [cluster.broker('1').kafka], logLevel: logLevel.NOTHING })

  await t.test('a Kafka group is shown as one, without what its consumers ignore', async (own) => {
    await ask(url, 'PUT /v1/topics/refunds', {})
    const consumer = kafka.consumer({ groupId: 'ledger', maxWaitTimeInMs: 500 })
    own.after(() => consumer.disconnect())
    await consumer.subscribe({ topics: ['orders', 'refunds'] })
    await consumer.run({ autoCommit: false, eachMessage: async () => {} })
    await consumer.commitOffsets(['orders', 'refunds'].map((topic) => ({ topic, partition: 0, offset: '0' })))
    await page.getByRole('row', { name: /^ledger orders Kafka/ }).waitFor()
    await page.getByRole('link', { name: 'ledger of refunds' }).waitFor({ state: 'attached' })
    assert.deepEqual(await findingsInBothLooks(page), [])
    await follow('ledger')
    await see('This is a Kafka group of the classic protocol, which cannot be paused. It also reads refunds.')
    assert.equal(await page.getByRole('button', { name: 'Pause' }).or(page.locator('.jobs')).count(), 0)
  })

  await t.test('a held group, topic and partition lead to the transaction, which is aborted', async (own) => {
    const producer = kafka.producer({
      transactionalId: 'etl',
      transactionTimeout: 600_000,
      createPartitioner: Partitioners.DefaultPartitioner,
    })
    own.after(() => producer.disconnect())
    await producer.connect()
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'orders', messages: [{ value: 'draft' }] })
    await page.getByRole('link', { name: 'Show open transactions' }).waitFor()
    await page.getByRole('heading').getByRole('link', { name: 'orders' }).click()
    await see(/^Transaction \S+ has kept 1 record from readers/)
    await page.goto(`${url}/console/topics/orders/0`)
    await follow('Show open transactions')
    const row = page.getByRole('row', { name: /etl ?, owned by anonymous orders partition 0/ })
    await row.waitFor()
    assert.deepEqual(await findingsInBothLooks(page), [])
    await row.getByRole('button', { name: 'Abort' }).click()
    await confirm('Abort')
    await see('No transaction is open.')
    await assert.rejects(transaction.commit())
  })

  await t.test('a broker may stop unless a partition needs it, and a drain changes that', async () => {
    // Placement evens out the brokers' loads, so it takes this many for broker 4 to get one for certain.
    await ask(url, 'PUT /v1/topics/single', { partitions: 9, replicationFactor: 1 })
    await follow('Brokers')
    await follow('Broker 4')
    await see(/Do not stop broker 4 now\. Without it, \d partitions? would not accept writes/)
    assert.deepEqual(await accessibilityFindings(page), [])
    await press('Drain')
    await confirm('Drain')
    await page.getByRole('row', { name: /broker 4 op\d+ Done/ }).waitFor({ timeout: 120_000 })
    await see('You can stop broker 4. It holds no partitions')
    await press('Return to service')
    await confirm('Return to service')
    await page.getByRole('button', { name: 'Drain' }).waitFor()
  })

  await t.test('a dead broker is removed by force, and no other one may stop meanwhile', async () => {
    await ask(url, 'DELETE /v1/topics/single')
    await cluster.stopBroker('4')
    await see(/Broker 4 is down\. Writes continue without it/)
    await press('Remove')
    await dialog.getByLabel('Type broker 4 to confirm').fill('broker 4')
    await confirm('Remove')
    await see('Broker 4 is not a member of this cluster')
    await follow('Brokers')
    await follow('Broker 2')
    await see('You can stop broker 2.')
    await cluster.stopBroker('3')
    await see(/Do not stop broker 2 now\..*the metadata would not accept writes\. First bring broker 3 back/)
  })
})
