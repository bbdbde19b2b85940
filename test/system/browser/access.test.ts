import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { bearer } from '../access/secured-cluster.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import {
  accessibilityFindings,
  DESKTOP,
  openPage,
  PHONE,
  startBrowser,
  WITH_BROWSER,
} from './support/browser.ts'
import { ask } from './support/sample-data.ts'

test('from an open cluster to a key for a service', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const { url } = (await startLocalDev(t, { brokers: 1 })).broker('1')
  await ask(url, 'PUT /v1/topics/orders', {})
  await ask(url, 'POST /v1/topics/orders/records', { item: 'teapot' })
  const page = await openPage(t, browser, `${url}/console/access`)
  const dialog = page.getByRole('dialog')
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const statusWith = async (key: string) => (await fetch(`${url}/v1/whoami`, { headers: bearer(key) })).status
  const shownSecret = () => page.locator('.secret pre').innerText()
  let [admin, service] = ['', '']

  await t.test('the first key is an administrator, and the page logs in with it', async () => {
    await press('Create the first API key')
    await dialog.getByText('From then on, every request needs an API key.').waitFor()
    await press('Create')
    admin = await shownSecret()
    await page.getByText('(you)').waitFor()
    await page.keyboard.press('Escape')
    await press('I have stored it')
    assert.equal((await fetch(`${url}/v1/topics`)).status, 401)
  })

  await t.test('a form makes the grants, and the command that it shows works', async () => {
    await press('Create API key')
    await page.keyboard.type('mailer')
    await page.getByLabel('Right 1', { exact: true }).selectOption('Work on')
    await page.getByLabel('Topic 1').fill('order')
    await dialog.getByText('No topic has this name yet.').waitFor()
    await page.getByLabel('Topic 1').fill('orders')
    assert.ok(await dialog.getByRole('button', { name: 'Create' }).isDisabled())
    await page.getByLabel('Group 1').fill('mail')
    await press('90 days')
    assert.deepEqual(await accessibilityFindings(page), [])
    await press('Create')
    service = await shownSecret()
    const { stdout } = await promisify(execFile)('sh', ['-c', await dialog.locator('pre').last().innerText()])
    assert.match(stdout, /teapot/)
    const who = (await ask(url, 'GET /v1/whoami', undefined, bearer(service))) as { grants: string[] }
    assert.deepEqual(who.grants, ['read:orders', 'join:mail'])
    await press('I have stored it')
    await page.getByRole('row', { name: /^mailer .*read orders.*work in group mail.*in 90 days/ }).waitFor()
    assert.doesNotMatch(await page.content(), /synod_key_/)
  })

  await t.test('a grant is marked while no topic matches it', async () => {
    assert.equal(await page.getByText('no such topic').count(), 0)
    await ask(url, 'DELETE /v1/topics/orders', undefined, bearer(admin))
    await page.reload()
    await page.getByRole('row', { name: /read orders no such topic/ }).waitFor()
    assert.deepEqual(await accessibilityFindings(page), [])
    await ask(url, 'PUT /v1/topics/orders', {}, bearer(admin))
  })

  await t.test('a pasted secret finds its key, and only the id gets into the address', async () => {
    await page.getByLabel('Find an API key').fill(service)
    await page.getByText('(you)').waitFor({ state: 'detached' })
    assert.equal(new URL(page.url()).hash, `#search=${service.split('_')[2]}`)
    await page.getByLabel('Find an API key').fill('')
  })

  await t.test('a caller without the right sees its own rights, and causes no refusal', async (t) => {
    const other = await openPage(t, browser, `${url}/console/access`)
    await other.getByLabel('Key or a token').fill(service)
    await other.keyboard.press('Enter')
    await other.getByText(/^As mailer, you may read orders/).waitFor()
    await other.getByText('You may not see API keys').waitFor()
    await other.getByRole('link', { name: 'Audit log' }).click()
    await other.getByText('needs the grant admin or read:_synod.audit').waitFor()
    assert.equal(
      await other.getByRole('button', { name: 'Create API key' }).getAttribute('aria-disabled'),
      'true',
    )
  })

  await t.test('rights can be changed, and revoking asks for the name', async () => {
    await press('Change mailer')
    await press('Add a right')
    await page.getByLabel('Right 2', { exact: true }).selectOption('Produce to')
    await page.getByLabel('Topic 2').fill('mails.*')
    await press('Change')
    await page.getByRole('row', { name: /^mailer .*produce to mails\.\*.*read orders.*group mail/ }).waitFor()
    await press('Revoke ops')
    await dialog.getByText('This is the last API key that may do everything.').waitFor()
    await press('Cancel')
    await fetch(`${url}/v1/topics/orders`, { method: 'DELETE', headers: bearer(service) })
    await press('Revoke mailer')
    await dialog.getByText(/^It was last used/).waitFor()
    await page.getByLabel('Type mailer to confirm').fill('mailer')
    await press('Revoke')
    await page.getByText('The API key mailer is revoked. Every broker rejects it.').waitFor()
    assert.deepEqual([await statusWith(service), await statusWith(admin)], [401, 200])
  })

  await t.test('an issuer shows its rules in words, and can be deleted', async () => {
    const rules = [{ claim: 'cn', value: 'shop', grants: ['produce:orders'] }]
    await ask(url, 'PUT /v1/issuers/mesh', { kind: 'certificate', rules }, bearer(admin))
    await page.getByRole('link', { name: 'Issuers' }).click()
    await page.getByRole('row', { name: 'cn is shop produce to orders' }).waitFor()
    await press('Delete mesh')
    await page.getByLabel('Type mesh to confirm').fill('mesh')
    await press('Delete')
    await page.getByText('No issuers').waitFor()
  })

  await t.test('the audit log says who did what, and who was refused', async () => {
    await page.getByRole('link', { name: 'Audit log' }).click()
    await page.locator('summary', { hasText: /ops.*Revoke API key mailer/ }).waitFor()
    await press('Refused')
    await page.getByLabel('Find an event').fill('mailer')
    await page.reload()
    await page.getByText(/^1 of all \d+ events matches\./).waitFor()
    assert.match(
      await page.locator('summary').innerText(),
      /Delete topic orders\s+refused: needs manage:orders/,
    )
    await page.setViewportSize(PHONE)
    assert.deepEqual(await accessibilityFindings(page), [])
    await page.setViewportSize(DESKTOP)
  })

  await t.test('a search of a long log says that it has not seen all of it, and reads on', async () => {
    const fail = () =>
      fetch(`${url}/v1/api-keys/AAAAAAAAAAAA`, { method: 'PATCH', headers: bearer(admin) }).then((answer) =>
        answer.text(),
      )
    for (let round = 0; round < 40; round++) await Promise.all(Array.from({ length: 25 }, fail))
    await page.getByText('0 of the newest 1,000 events match.').waitFor()
    await page.getByRole('button', { name: /^Read older events/ }).click()
    await page.getByText(/^1 of all 1,0\d\d events matches\./).waitFor()
  })
})
