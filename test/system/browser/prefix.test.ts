import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import { bearer, startSecured } from '../access/secured-cluster.ts'
import { openPage, startBrowser, WITH_BROWSER } from './support/browser.ts'
import { startPrefixProxy } from './support/prefix-proxy.ts'
import { ask, flights, produceFlights } from './support/sample-data.ts'

const linksOutside = (page: Page, base: string) =>
  page.evaluate<string[]>(
    `[...document.links].map(({ href }) => href).filter((href) => href.startsWith(origin) && !href.startsWith('${base}/'))`,
  )

test('no source of the console names a path from the root of the host', () => {
  // The broker makes the links of the rendered pages relative when it serves them.
  const sources = readdirSync('console', { recursive: true, encoding: 'utf8' }).filter(
    (file) => /\.tsx?$/.test(file) && !file.startsWith('docs/render/'),
  )
  const fromRoot =
    /(?:href=\{?|href: |fetch\(|go\()["'`]\/|baseUrl: location\.origin|Request\(location\.origin/
  assert.deepEqual(
    sources.filter((file) => fromRoot.test(readFileSync(`console/${file}`, 'utf8'))),
    [],
  )
})

test('two clusters below two paths of one proxy', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const proxy = await startPrefixProxy(t)
  const [eu, us] = await Promise.all([startSecured(t, { brokers: 1 }), startSecured(t, { brokers: 1 })])
  const { url } = eu.broker('1')
  proxy.routes.set('/tools/eu', url).set('/us', us.broker('1').url)
  const base = `${proxy.origin}/tools/eu`
  const asAdmin = bearer(eu.admin.key)
  await ask(url, 'PUT /v1/topics/flights', {}, asAdmin)
  await ask(url, 'PATCH /v1/cluster', { name: 'prod-eu' }, asAdmin)
  const page = await openPage(t, browser, `${base}/`)
  const logIn = async (key: string) => {
    await page.getByLabel('Key or a token').fill(key)
    await page.keyboard.press('Enter')
    await page.getByRole('heading', { name: 'Everything is up.' }).waitFor()
  }

  await t.test('the root leads to the console, which names its cluster before the login', async () => {
    await page.getByRole('heading', { name: 'Log in' }).waitFor()
    assert.equal(page.url(), `${base}/console/`)
    await page.getByRole('button', { name: 'Cluster prod-eu' }).waitFor()
    await logIn(eu.admin.key)
  })

  await t.test('a login at the other cluster does not end this one', async () => {
    await page.goto(`${proxy.origin}/us/console`)
    await logIn(us.admin.key)
    assert.match(await page.title(), /^cluster-\w{4} · /)
    await page.goto(`${base}/console/topics/flights`)
    await page.getByRole('button', { name: 'ops' }).waitFor()
  })

  await t.test('records arrive through the WebSocket, and commands have the prefix', async () => {
    await produceFlights(url, flights().slice(0, 5), asAdmin)
    await page.getByText('5 records received').waitFor()
    await page.getByRole('link', { name: 'Settings' }).click()
    await page.getByRole('button', { name: 'Delete topic' }).click()
    await page.getByText(`${base}/v1/topics/flights`).waitFor()
    await page.keyboard.press('Escape')
    assert.deepEqual(await linksOutside(page, base), [])
  })

  await t.test('the search leads to the manual, whose links and "Try it" stay below the prefix', async () => {
    await page.getByRole('button', { name: 'Search' }).click()
    await page.keyboard.type('getCluster')
    await page.getByRole('option', { name: /Show the cluster and its controller/ }).click()
    await page.getByRole('button', { name: 'Try it' }).click()
    await page.getByRole('button', { name: 'Send' }).click()
    await page.getByRole('dialog').getByText('"prod-eu"').waitFor()
    for (const path of ['/docs', '/docs/groups', '/docs/api/getCluster', '/problems/forbidden']) {
      await page.goto(base + path)
      await page.getByRole('button', { name: 'Cluster prod-eu' }).waitFor()
      assert.match(await page.title(), /^prod-eu · /)
      assert.deepEqual(await linksOutside(page, base), [], path)
    }
    assert.deepEqual(proxy.strays, [])
  })
})
