import assert from 'node:assert/strict'
import { exec } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { call, createTopic, json, topicOf } from '../api.ts'
import { accessibilityFindings, openPage, startBrowser, WITH_BROWSER } from './support/browser.ts'

test('the screen of a partition', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const cluster = await startDev(t)
  await createTopic(cluster.broker('1').url, 'orders', { partitions: 2 })
  const first = await within(30_000, async () => {
    const [partition] = (await topicOf(cluster.broker('1').url, 'orders')).partitions
    assert.equal(partition?.inSync?.length, 3)
    return partition.leader!
  })
  const { url } = cluster.brokers().find(({ id }) => id !== first)!
  const page = await openPage(t, browser, `${url}/console/topics/orders/0`)
  const store = async () =>
    assert.equal((await call(url, '/v1/topics/orders/records?partition=0', json('POST', {}))).status, 201)
  const says = (text: RegExp) => page.locator('.lead').getByText(text).waitFor()
  const press = (name: string | RegExp) => page.getByRole('button', { name }).first().click()

  await t.test(
    'opens with the election if it is idle, and shows the path of the record that its command stores',
    async () => {
      await says(/The topic was created/)
      await press('One record’s path')
      await promisify(exec)(await page.locator('.placeholder pre').innerText())
      await says(/Slot 1 was chosen in .* as soon as brokers \d and \d had it on disk/)
      await press('Replay')
      await page.waitForURL(/#slot=1$/)
    },
  )

  await t.test('finds an earlier slot by its address, and says so if a slot does not exist', async () => {
    await store()
    await page.reload()
    await says(/Slot 1 was chosen/)
    await page.goto(`${url}/console/topics/orders/0#slot=99`)
    await page.getByText('Slot 99 is not chosen yet').waitFor()
    await page.getByRole('link', { name: 'Watch the next slot live' }).click()
    await says(/Slot 2 was chosen/)
  })

  await t.test('shows the election after a kill, and the catch-up of the killed broker', async () => {
    await press('Last election')
    cluster.kill(first)
    await says(
      new RegExp(`Broker ${first} stopped responding, and broker \\d was elected .* later, with the promise`),
    )
    await page
      .getByRole('img', { name: /I promise to ignore all ballots below/ })
      .first()
      .waitFor()
    await page.getByRole('img', { name: `Broker ${first} stops.` }).waitFor()
    await store()
    assert.deepEqual(await accessibilityFindings(page), [])
    await press('Last catch-up')
    await says(new RegExp(`Broker ${first} (was \\d slots? behind|joined)`))
  })

  await t.test(
    'moves the leadership, opens an earlier election, and goes to the next partition',
    async () => {
      await page.getByText('all replicas are in sync').waitFor()
      await press('Move leadership')
      await press(/^Move to broker/)
      await says(/handed over/)
      await page.getByRole('link', { name: `Election 1.1.${first}` }).click()
      await says(/The topic was created/)
      await page.keyboard.press(']')
      await page.getByRole('heading', { name: 'partition 1' }).waitFor()
    },
  )

  await t.test('changes the replicas', async () => {
    await press('Change replicas')
    await page.getByRole('checkbox', { name: 'Broker 3' }).uncheck()
    await page.getByRole('dialog').getByRole('button', { name: 'Change replicas' }).click()
    await page.getByText('Moved to brokers').waitFor()
    await page.locator('.figures').getByText('2 of 2').waitFor()
  })
})
