import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import { startLocalDev } from '../../support/local-broker.ts'
import { accessibilityFindings, openPage, PHONE, startBrowser, WITH_BROWSER } from './support/browser.ts'

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
const outcome = (page: Page, text: string) => page.locator('.outcome', { hasText: text }).waitFor()

test('the documentation in a browser', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const { url } = (await startLocalDev(t, { brokers: 1 })).broker('1')
  const page = await openPage(t, browser, `${url}/docs`)
  const navigation = (of: Page) =>
    of.locator('.top nav a').evaluateAll((links) => links.map((link) => (link as unknown as URL).href))
  const tryIt = async (operation: string): Promise<void> => {
    await page.goto(`${url}/docs/api/${operation}`)
    await click(page, 'Try it')
  }
  const produce = (text: string) => fetch(`${url}/v1/topics/orders/records`, { method: 'POST', body: text })

  await t.test('is readable on a phone without JavaScript, with the same navigation', async (t) => {
    const plain = await openPage(t, browser, `${url}/docs/api`, { javaScriptEnabled: false, viewport: PHONE })
    await page.getByRole('button', { name: 'Search' }).waitFor()
    assert.deepEqual(await navigation(plain), await navigation(page))
    await click(plain, 'Menu')
    await plain.getByRole('link', { name: 'Produce record' }).click()
    await plain.getByRole('radio', { name: 'Python' }).check()
    assert.match(await plain.locator('.snippets pre:visible').innerText(), /await client.produce/)
  })

  await t.test('"Try it" sends the edited call, and shows the response', async () => {
    await tryIt('produceRecord')
    await page.getByRole('textbox', { name: 'Body' }).fill('"edited"')
    await click(page, 'Send')
    await outcome(page, '"offset": 0')
    await outcome(page, '201 Created')
    await outcome(page, 'synod-broker: 1')
    assert.equal(await (await fetch(`${url}/v1/topics/orders/partitions/0/records/0`)).json(), 'edited')
    assert.deepEqual(await accessibilityFindings(page), [])
  })

  await t.test('a stream shows records as they arrive, until it is stopped', async () => {
    await tryIt('streamTopic')
    await click(page, 'Send')
    await outcome(page, 'edited')
    await produce('later')
    await outcome(page, 'later')
    await click(page, 'Stop')
    await outcome(page, 'Stopped')
  })

  await t.test('a session sends and shows frames', async () => {
    await tryIt('openSession')
    await click(page, 'Connect')
    await click(page, 'Send the frame')
    await outcome(page, '"type":"records"')
  })

  await t.test('the example of the README works in the browser’s console', async () => {
    await produce('edited')
    const other = url.replace('http://127.0.0.1', 'ws://localhost')
    const frame = await page.evaluate<string>(
      `new Promise((resolve, reject) => {
        const socket = new WebSocket('${other}/v1/topics/orders/subscribe?from=earliest')
        socket.onmessage = (e) => resolve(e.data)
        socket.onclose = (e) => reject(new Error('Closed with ' + e.code))
      })`,
    )
    assert.match(frame, /edited/)
  })

  await t.test('one search leads from the console to the manual, and back to a topic', async () => {
    await page.goto(`${url}/console/`)
    for (const [text, address] of [
      ['how long are records kept', '/docs/topics#how-long-records-are-kept'],
      ['orders/0/0', '/console/topics/orders'],
    ] as const) {
      await click(page, 'Search')
      await page.getByRole('combobox').fill(text)
      await page.keyboard.press('Enter')
      await page.waitForURL(({ href }) => href.startsWith(url + address))
    }
  })

  await t.test('a destructive call asks first, and uses the login', async () => {
    const created = await fetch(`${url}/v1/api-keys`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ name: 'ada', grants: ['admin'] }),
    })
    const { secret } = (await created.json()) as { secret: string }
    const status = async () =>
      (await fetch(`${url}/v1/topics/orders`, { headers: { authorization: `Bearer ${secret}` } })).status
    await tryIt('deleteTopic')
    await page.getByLabel('API key').and(page.locator('input')).fill(secret)
    await page.keyboard.press('Enter')
    await page.getByRole('button', { name: 'ada' }).waitFor({ state: 'attached' })
    await click(page, 'Send')
    await click(page, 'Cancel')
    assert.equal(await status(), 200)
    await click(page, 'Send')
    await page.getByLabel('Type orders to confirm').fill('orders')
    await click(page, 'Send the request')
    await outcome(page, '204')
    assert.equal(await status(), 404)
  })
})
