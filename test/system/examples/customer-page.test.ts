import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { startSecured } from '../access/secured-cluster.ts'
import { startBrowser, WITH_BROWSER } from '../browser/support/browser.ts'

const SERVER = 'examples/customer-page/server.mjs'

test('examples/customer-page shows each customer their own orders, old and new', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const cluster = await startSecured(t, { brokers: 1 })
  await cluster.as(cluster.admin.key, 'PUT /v1/topics/orders')
  const { key } = await cluster.createApiKey(['read:orders', 'produce:orders'])
  const env = { SYNOD_URL: cluster.broker('1').url, SYNOD_API_KEY: key, PORT: '0' }
  const server = spawn(process.execPath, [SERVER], { env, stdio: ['ignore', 'pipe', 'inherit'] })
  t.after(() => server.kill())
  const [shop] = /http:[^?]+/.exec(String(await once(server.stdout, 'data')))!
  const open = async (customer: string) => {
    const page = await browser.newPage()
    await page.goto(`${shop}?customer=${customer}`)
    return page
  }
  const pages = { ada: await open('ada'), 'a*': await open('a*') }
  for (const [customer, item] of [
    ['ada', 'tea'],
    ['a*', 'cake'],
    ['ada', 'milk'],
  ] as const) {
    await pages[customer].getByRole('textbox').fill(item)
    await pages[customer].getByRole('button', { name: 'Order', exact: true }).click()
    await pages[customer].getByRole('listitem').filter({ hasText: item }).waitFor()
  }
  assert.deepEqual(await pages['a*'].getByRole('listitem').allTextContents(), ['cake'])
  const later = await open('ada')
  await later.getByText('milk').waitFor()
  assert.deepEqual(await later.getByRole('listitem').allTextContents(), ['tea', 'milk'])
  await later.getByRole('button', { name: 'Try to read' }).click()
  await later.getByText('403: The request needs the grant read:orders/grace').waitFor()
})

test('docs/guides/browsers.md encodes a key as that example does', () => {
  const [line] = /^const encodeKey.*$/m.exec(readFileSync(SERVER, 'utf8'))!
  assert.ok(readFileSync('docs/guides/browsers.md', 'utf8').includes(line))
})
