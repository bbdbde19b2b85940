import assert from 'node:assert/strict'
import { execSync } from 'node:child_process'
import { test } from 'node:test'
import type { Route } from 'playwright-core'

import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { accessibilityFindings, openPage, startBrowser, WITH_BROWSER } from './support/browser.ts'
import { ask, flights, produceFlights } from './support/sample-data.ts'

test('the topic list, and the partitions and settings of a topic', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const cluster = await startDev(t)
  const { url } = cluster.broker('1')
  const page = await openPage(t, browser, `${url}/console/topics`)
  const dialog = page.getByRole('dialog')
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click()
  const stored = async () =>
    (await ask(url, 'GET /v1/topics/flights')) as { config: Record<string, unknown>; partitions: unknown[] }
  const expectTexts = (selector: string, expected: readonly string[]) =>
    within(20_000, async () => assert.deepEqual(await page.locator(selector).allTextContents(), expected))

  await t.test('an empty cluster offers to create a topic', async () => {
    await page.getByText('No topics yet').waitFor()
    await press('Create topic')
    await dialog.getByLabel('Name').fill('no spaces')
    assert.ok(await dialog.getByRole('button', { name: 'Create' }).isDisabled())
    await dialog.getByLabel('Name').fill('flights')
    await dialog.getByLabel('Partitions').fill('3')
    await press('up to')
    assert.deepEqual(await accessibilityFindings(page), [])
    await press('Create')
    await page.getByText('0 records in 3 partitions, kept for 7 days.').waitFor()
  })

  await t.test('a change is shown before it is sent, and never overwrites an unseen one', async () => {
    await page.getByRole('link', { name: 'Settings' }).click()
    await press('Change retentionMs')
    await dialog.getByRole('spinbutton').fill('1.5')
    await dialog.getByLabel('Unit').selectOption('hours')
    await dialog.getByText('from 7 days to 90 minutes').waitFor()
    await dialog.getByText('Records older than 90 minutes will be deleted').waitFor()
    // The curl line makes the same change, so the dialog's own revision is outdated afterwards.
    execSync(await dialog.locator('pre').innerText(), { stdio: 'ignore' })
    assert.equal((await stored()).config['retentionMs'], 5_400_000)
    await page.getByText('kept for 90 minutes').waitFor()
    await dialog.getByRole('spinbutton').fill('3')
    await press('Change')
    await dialog.getByText('etag-mismatch').waitFor()
    await press('Cancel')

    await press('Change retentionMs')
    await press('no limit')
    await press('Change')
    await page.getByText('kept forever').waitFor()
    await press('Add partitions')
    await press('Add')
    await page.getByText('in 4 partitions').waitFor()
    assert.equal((await stored()).partitions.length, 4)
  })

  await t.test('the overview does not promise more than minInSync allows', async () => {
    await page.goto(`${url}/console/`)
    await page.getByText('Writes continue if any one broker fails.').waitFor()
    await ask(url, 'PATCH /v1/topics/flights', { config: { minInSync: 3 } })
    await page.getByText('A failure would stop writes to 4 partitions, because minInSync').waitFor()
    await ask(url, 'PATCH /v1/topics/flights', { config: { minInSync: null } })
    await page.goto(`${url}/console/topics/flights`)
  })

  await t.test('the list is sorted, searched and paged by the broker', async () => {
    const names = Array.from({ length: 100 }, (_, index) => `a${100 + index}`)
    await Promise.all(names.map((name) => ask(url, `PUT /v1/topics/${name}`, { replicationFactor: 1 })))
    await produceFlights(url, flights().slice(0, 200))
    await page.getByRole('heading').getByRole('link', { name: 'Topics' }).click()
    await expectTexts('.row-link', ['flights', ...names.slice(0, 99)])
    assert.match(await page.locator('tbody tr').first().innerText(), /\s200\s/)
    await within(20_000, async () => assert.equal(await page.locator('.spark').count(), 100))
    await press('Next')
    await expectTexts('.row-link', ['a199'])
    await page.getByText('101–101 of 101').waitFor()
    await page.getByLabel('Sort').selectOption('name')
    await expectTexts('.row-link', names)
    await page.getByLabel('Search by name').fill('LIGHT')
    await expectTexts('.row-link', ['flights'])
    assert.ok(page.url().endsWith('#sort=name&search=LIGHT'))
  })

  await t.test('a topic is deleted only after its name is typed', async () => {
    await page.goto(`${url}/console/topics/a100#tab=settings`)
    await press('Delete topic')
    assert.ok(await dialog.getByRole('button', { name: 'Delete' }).isDisabled())
    await dialog.getByLabel('Type a100 to confirm').fill('a100')
    const held = new Promise<Route>(
      (resolve) =>
        void page.route('**/a100', (route) =>
          route.request().method() === 'DELETE' ? resolve(route) : route.continue(),
        ),
    )
    await press('Delete')
    const route = await held
    for (const key of ['Escape', 'Escape']) await page.keyboard.press(key)
    assert.ok(
      await dialog.getByRole('button', { name: 'Cancel' }).isDisabled(),
      'A change under way cannot be hidden.',
    )
    await route.continue()
    await page.getByRole('heading', { name: '100 topics' }).waitFor()
  })

  await t.test('an erased key leaves the latest values, and counts become upper bounds', async () => {
    await ask(url, 'PUT /v1/topics/people', { config: { keyIndex: true } })
    for (const key of ['ada.1', 'bob', 'ada.2'])
      await ask(url, `PUT /v1/topics/people/values/${key}`, { n: 1 })
    await ask(url, 'PUT /v1/topics/people/groups/g', { selection: { keyPrefixes: ['ada'], filter: 'n>0' } })
    await page.goto(`${url}/console/groups/people/g`)
    await page.getByText('only records whose key begins with ada, if they match n>0.').waitFor()
    await page.goto(`${url}/console/topics/people#tab=settings`)
    await page.getByText(/^\s*3 records in/).waitFor()
    await press('Erase keys')
    await dialog.getByLabel('One per line').fill('bob\n')
    await dialog.getByLabel('Type people to confirm').fill('people')
    await press('Erase')
    await page.getByRole('row', { name: /1 key of people.*At least 1 record erased.*Done/ }).waitFor()
    await page.getByText('Up to 3 records in').waitFor()
    await page.getByRole('link', { name: 'Latest values' }).click()
    await expectTexts('.row-link', ['ada.1', 'ada.2'])
    await page.goto(`${url}/console/topics/people#at=0:1&key=ada`)
    await page.getByText('This record is gone').waitFor()
    await press('Search for keys that begin like this')
    await page.getByText('2 found').waitFor()
    await page.goto(`${url}/console/topics#search=people`)
    await page.getByRole('cell', { name: 'up to 3' }).waitFor()
  })

  await t.test(
    'latest values are sorted, searched, edited and deleted, but not over an unseen change',
    async () => {
      const value = (key: string) => `/v1/topics/people/values/${key}`
      for (const key of ['ada.10', 'abe']) await ask(url, `PUT ${value(key)}`, { n: 1 })
      await page.goto(`${url}/console/topics/people#tab=values`)
      await expectTexts('.row-link', ['abe', 'ada.1', 'ada.2', 'ada.10'])
      await page.getByLabel('Key prefix').fill('ada.1')
      await press('Newest')
      await expectTexts('.row-link', ['ada.10', 'ada.1'])
      assert.deepEqual(await accessibilityFindings(page), [])
      await press('Edit: ada.1')
      const save = async (n: number, outcome: string) => {
        await dialog.getByLabel('Value').fill(`{"n":${n}}`)
        await dialog.getByRole('button', { name: 'Produce' }).click()
        await dialog.getByText(outcome).waitFor()
      }
      await save(2, 'at offset 5')
      await save(3, 'at offset 6')
      await ask(url, `PUT ${value('ada.1')}`, { n: 4 })
      await save(5, 'key-changed')
      assert.deepEqual(await ask(url, `GET ${value('ada.1')}`), { n: 4 })
      await press('Close')
      await press('Delete: ada.10')
      await press('Delete')
      await expectTexts('.row-link', ['ada.1'])
    },
  )

  await t.test('a malformed link says so', async () => {
    await page.goto(`${url}/console/topics/100%`)
    await page.getByRole('heading', { name: 'There is no such page' }).waitFor()
  })

  await t.test('the partitions say when they have lost their majority', async () => {
    await page.goto(`${url}/console/topics/flights#tab=partitions`)
    await expectTexts('tbody td:nth-child(4)', ['3 of 3', '3 of 3', '3 of 3', '3 of 3'])
    const link = page.getByRole('link', { name: 'Partition 2' })
    assert.equal(await link.getAttribute('href'), '/console/topics/flights/2')
    for (const id of ['2', '3']) cluster.signal(id, 'SIGSTOP')
    try {
      await page.getByText('4 partitions have no leader').waitFor()
    } finally {
      for (const id of ['2', '3']) cluster.signal(id, 'SIGCONT')
    }
  })
})
