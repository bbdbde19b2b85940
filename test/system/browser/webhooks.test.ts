import assert from 'node:assert/strict'
import { test } from 'node:test'
import { copyOriginOf } from '../../../src/base/standby.ts'
import { isSignedBy, startReceiver } from '../../services/webhooks/receiver.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import { findingsInBothLooks, openPage, startBrowser, WITH_BROWSER } from './support/browser.ts'
import { ask } from './support/sample-data.ts'

const TOPIC = '/v1/topics/orders'
const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736'

test('webhooks, traces and restores', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const { url } = (await startLocalDev(t, { brokers: 1 })).broker('1')
  const receiver = await startReceiver(t)
  await ask(url, `PUT ${TOPIC}`, {})
  const page = await openPage(t, browser, `${url}/console/topics/orders#tab=webhooks`)
  const dialog = page.getByRole('dialog')
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const create = async (path: string) => {
    await press('Create webhook')
    await dialog.getByLabel('Name').fill('shop')
    await dialog.getByLabel('URL').fill(receiver.url + path)
    await dialog.getByLabel('Headers').fill('Authorization: Bearer 42')
    await press('Create')
  }
  const takeSecret = async () => {
    const secret = await dialog.getByText(/^whsec_/).innerText()
    await press('I have stored it')
    return secret
  }
  const sendTest = async () => {
    const count = receiver.requests.length
    await press('Send a test')
    const request = await receiver.request(count + 1)
    await see('The receiver accepted the test with status 204')
    return request
  }

  await t.test('the secret of a new webhook signs its requests, until it is rotated', async () => {
    await create('/in')
    const first = await takeSecret()
    const request = await sendTest()
    assert.ok(isSignedBy(first, request))
    assert.equal(request.headers.authorization, 'Bearer 42')
    await press('Rotate secret')
    await press('No longer')
    await press('Rotate')
    const second = await takeSecret()
    const next = await sendTest()
    assert.deepEqual([isSignedBy(first, next), isSignedBy(second, next)], [false, true])
    assert.deepEqual(await findingsInBothLooks(page), [])
  })

  await t.test('a change of the receiver warns of the headers that it drops', async () => {
    await press('Change receiver')
    await see('The receiver will no longer get Authorization.')
    await dialog.getByLabel('URL').fill(`${receiver.url}/new`)
    await press('Change')
    await dialog.waitFor({ state: 'detached' })
    await page.locator('.receiver').getByText('with the header').waitFor({ state: 'detached' })
    assert.doesNotMatch(await page.content(), /\/new/)
    await press('Show the path')
    await page.locator('.receiver .exact').getByText('/new').waitFor()
    assert.equal((await sendTest()).path, '/new')
  })

  await t.test('the list shows the failure, and creating never replaces a webhook', async () => {
    receiver.respond = (_, response) => void response.writeHead(500).end('out of stock')
    const context = { traceparent: `00-${TRACE}-00f067aa0ba902b7-01`, 'ce-type': 'order.placed' }
    await ask(url, `POST ${TOPIC}/records`, { total: 30 }, context)
    await page.getByRole('heading').getByRole('link', { name: 'orders' }).click()
    await page.getByRole('row', { name: /^shop .*out of stock/ }).waitFor()
    assert.deepEqual(await findingsInBothLooks(page), [])
    await create('/elsewhere')
    await see('This name is taken')
    assert.match(JSON.stringify(await ask(url, `GET ${TOPIC}/webhooks/shop`)), /\/new"/)
    await press('Cancel')
  })

  await t.test(
    'a 410 is not taken for a pause, nor are records behind their key taken for failures',
    async () => {
      receiver.respond = () => 410
      await ask(url, 'PUT /v1/topics/leads', {})
      await ask(url, 'POST /v1/topics/leads/batches', {
        records: [1, 2, 3].map((value) => ({ key: 'ada', value })),
      })
      await ask(url, 'PUT /v1/topics/leads/webhooks/crm', { url: receiver.url, from: 'earliest' })
      await page.getByRole('link', { name: 'Consumer groups', exact: true }).first().click()
      await page.getByPlaceholder('Name starts with').fill('cr')
      await see('The only matching group')
      await page
        .getByRole('row', { name: /^crm leads webhook Blocked/ })
        .getByRole('link', { name: 'crm' })
        .click()
      await see('Its receiver responded with 410 Gone')
      await page
        .locator('.job-errors')
        .getByRole('row', { name: /^2 Not tried yet/ })
        .waitFor()
      assert.match(await page.locator('.job-errors tbody tr').first().innerText(), /^1\s+Status 410/)
      await page.goto(`${url}/console/topics/orders#tab=webhooks`)
    },
  )

  await t.test('a webhook can be deleted, also if its group is gone', async () => {
    await ask(url, `DELETE ${TOPIC}/groups/_synod.webhook.shop`)
    await page.getByRole('link', { name: 'shop' }).click()
    await press('Delete webhook')
    await dialog.getByLabel('Type shop to confirm').fill('shop')
    await press('Delete')
    await see('No webhooks yet')
  })

  await t.test('a record shows its CloudEvent, and finds the records of its trace', async () => {
    await ask(url, `POST ${TOPIC}/records`, { total: 'untraced' })
    await page.goto(`${url}/console/topics/orders#at=0:0`)
    await page.getByRole('definition').getByText('order.placed').waitFor()
    await see('untraced')
    await press('Find its records')
    await page.waitForURL(new RegExp(`filter=${TRACE}`))
    await page.getByText('untraced').waitFor({ state: 'detached' })
    await page.getByRole('grid').getByText('30', { exact: true }).waitFor()
  })

  await t.test('a topic says that it is being restored, and takes records once that is over', async () => {
    await ask(url, 'PUT /v1/topics/old', { config: { origin: 'backup 7' } })
    await page.goto(`${url}/console/topics/old#tab=settings`)
    await see('This topic is being restored from backup 7')
    await press('Produce')
    await dialog.getByText('This topic is being restored').waitFor()
    assert.ok(await dialog.getByRole('button', { name: 'Produce' }).isDisabled())
    await press('Close')
    await press('Change origin')
    await press('none')
    await press('Change')
    await dialog.waitFor({ state: 'detached' })
    await ask(url, 'POST /v1/topics/old/records', {})
  })

  await t.test('a topic says that it is the copy of a standby, or closed for a switch', async () => {
    await ask(url, 'PUT /v1/topics/copy', { config: { origin: copyOriginOf({ id: 'a', lineage: 'b' }) } })
    await page.goto(`${url}/console/topics/copy`)
    await see('until it is promoted')
    await press('Produce')
    await dialog.getByText('Send them to the source').waitFor()
    await ask(url, 'PUT /v1/copy/role', { closedTopics: ['old'] })
    await page.goto(`${url}/console/topics/old`)
    await see('This topic is closed for a switch')
  })
})
