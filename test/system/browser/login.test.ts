import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bearer, secured } from '../access/secured-cluster.ts'
import { within } from '../../support/eventually.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { accessibilityFindings, openPage, startBrowser, WITH_BROWSER } from './support/browser.ts'
import { ask, flights, produceFlights } from './support/sample-data.ts'

test('a cluster with keys', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const cluster = await secured(t, () => startDev(t))
  const { url } = cluster.broker('2')
  const asAdmin = bearer(cluster.admin.key)
  await Promise.all(['flights', 'salaries'].map((name) => ask(url, `PUT /v1/topics/${name}`, {}, asAdmin)))
  await produceFlights(url, flights().slice(0, 5), asAdmin)
  const reader = await cluster.createApiKey(['read:flights'], { name: 'ada' })
  const page = await openPage(t, browser, `${cluster.broker('1').url}/console/topics/flights`)
  const logIn = async (key: string) => {
    await page.getByLabel('Key or a token').fill(key)
    await page.keyboard.press('Enter')
  }

  await t.test('the console asks for a key, and then shows the page that was asked for', async () => {
    await logIn('wrong')
    await page.getByRole('alert').waitFor()
    assert.deepEqual(await accessibilityFindings(page), [])
    await logIn(reader.key)
    await page.getByText('5 records received').waitFor()
    const kept = await page.evaluate<string>(
      'JSON.stringify([localStorage, sessionStorage, document.cookie])',
    )
    assert.doesNotMatch(kept, /synod_/)
  })

  await t.test('a button without its grant is off, and names the grant', async () => {
    const produce = page.getByRole('button', { name: 'Produce' })
    assert.equal(await produce.getAttribute('aria-disabled'), 'true')
    await produce.press('Enter')
    await page.getByText('This needs the grant produce:flights.').waitFor()
  })

  await t.test('the page continues at another broker with a token, and returns to its own', async () => {
    cluster.signal('1', 'SIGSTOP')
    const notice = page.getByText('Broker 1 does not respond.')
    await notice.waitFor()
    const headers = { ...asAdmin, 'Idempotency-Key': 'more' }
    await within(20_000, () => produceFlights(url, flights().slice(5, 12), headers))
    await page.getByText('12 records received').waitFor()
    cluster.signal('1', 'SIGCONT')
    await notice.waitFor({ state: 'detached' })
    await produceFlights(url, flights().slice(12, 13), asAdmin)
    await page.getByText('13 records received').waitFor()
  })

  await t.test('other topics stay hidden, and a screen without its grant says so', async () => {
    await page.getByRole('navigation').getByRole('link', { name: 'Topics' }).click()
    await page.getByRole('link', { name: 'flights', exact: true }).waitFor()
    assert.doesNotMatch(await page.locator('main').innerText(), /salaries/)
    await page.getByRole('navigation').getByRole('link', { name: 'Overview' }).click()
    await page.getByRole('heading', { name: 'What happened' }).waitFor()
    assert.doesNotMatch(await page.locator('main').innerText(), /salaries/)
    await page.getByRole('link', { name: /^Partition 0/ }).click()
    await page.getByText('Log in with an API key that has the grant observe.').first().waitFor()
  })

  await t.test('revoking the key leads back to the login, and so does logging out', async () => {
    await cluster.as(cluster.admin.key, `DELETE /v1/api-keys/${reader.id}`)
    await logIn(cluster.admin.key)
    await page.getByRole('button', { name: 'ops' }).waitFor()
    const [otherTab] = await Promise.all([
      page.waitForEvent('popup'),
      page.evaluate('void open(location.href)'),
    ])
    await otherTab.getByRole('button', { name: 'ops' }).waitFor()
    const reloaded = otherTab.waitForEvent('load')
    await page.getByRole('button', { name: 'ops' }).click()
    await page.getByRole('button', { name: 'Log out' }).click()
    await reloaded
    for (const tab of [page, otherTab]) await tab.getByRole('heading', { name: 'Log in' }).waitFor()
  })
})
