import assert from 'node:assert/strict'
import { test } from 'node:test'
import { within } from '../../support/eventually.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import {
  accessibilityFindings,
  collectFaults,
  layoutFindings,
  openPage,
  startBrowser,
  WITH_BROWSER,
} from './support/browser.ts'
import { ask, flights, produceFlights } from './support/sample-data.ts'

test('knowing where you are, and what a change deletes', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const { url } = (await startLocalDev(t, { brokers: 1 })).broker('1')
  await ask(url, 'PUT /v1/topics/flights', { partitions: 1 })
  await produceFlights(url, flights().slice(0, 1_000))
  const page = await openPage(t, browser, `${url}/console/topics/flights#tab=settings`)
  const dialog = page.getByRole('dialog').last()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const name = 'production-europe-west-payments-primary1'

  await t.test('the name is set in the header, and fits every width', async () => {
    await page.getByRole('button', { name: /^Cluster cluster-/ }).click()
    await page.keyboard.type(name)
    assert.deepEqual(await accessibilityFindings(page), [])
    await page.keyboard.press('Enter')
    await within(10_000, async () => assert.equal(await page.title(), `${name} · flights · Topics · Synod`))
    for (const width of [320, 761, 901, 1_101, 1_341]) {
      await page.setViewportSize({ width, height: 900 })
      assert.deepEqual(await layoutFindings(page), [], `${width} px`)
    }
  })

  await t.test('deleting a topic names the cluster, and counts the records', async () => {
    await press('Delete topic')
    await dialog.getByText(`Cluster ${name}`).waitFor()
    await dialog.getByText('This deletes all 1,000 records.').waitFor()
    await press('Cancel')
  })

  await t.test('a dialog has the new name at once, if someone else has renamed the cluster', async () => {
    await ask(url, 'PATCH /v1/cluster', { name: 'renamed' })
    await press('Delete topic')
    await dialog.getByText('Cluster renamed').waitFor({ timeout: 15_000 })
    await press('Cancel')
    await ask(url, 'PATCH /v1/cluster', { name })
  })

  await t.test('a lower retention asks for the name only if it deletes records', async () => {
    await page.getByRole('button', { name: 'Change retentionMs' }).click()
    await dialog.getByRole('group').getByRole('button').last().click()
    await dialog.getByRole('spinbutton').fill('1')
    await dialog.getByText('This deletes no records now.').waitFor()
    assert.ok(await dialog.getByRole('button', { name: 'Change' }).isEnabled())
    await dialog.getByRole('combobox').selectOption({ label: 'seconds' })
    await dialog.getByText('This deletes all 1,000 records.').waitFor()
    assert.ok(await dialog.getByRole('button', { name: 'Change' }).isDisabled())
    await page.getByLabel('Type flights to confirm').fill('flights')
    assert.ok(await dialog.getByRole('button', { name: 'Change' }).isEnabled())
  })

  await t.test('a trim from the API reference is counted too', async () => {
    await page.goto(`${url}/docs/api/trimPartition`)
    await press('Try it')
    await page.getByRole('textbox', { name: /^topic/ }).fill('flights')
    await page.locator('textarea').fill('{"beforeOffset":300}')
    await press('Send')
    await dialog.getByText('This deletes 300 of 1,000 records.').waitFor()
    await dialog.getByText(`Cluster ${name}`).waitFor()
    assert.ok(await dialog.getByRole('button', { name: 'Send the request' }).isDisabled())
  })

  await t.test('a chart shows the value under the pointer', async () => {
    await page.goto(`${url}/console/`)
    const chart = page.locator('.time-chart')
    await chart.hover({ position: { x: (await chart.boundingBox())!.width - 2, y: 80 } })
    assert.match(await page.getByRole('tooltip').innerText(), /^\d\d:\d\d:\d\d\s+[\d,.]+ records\/s/)
  })

  await t.test('no page of the manual throws', async () => {
    const entries = (await ask(url, 'GET /docs/search.json')) as { href: string }[]
    const all = [...new Set(entries.map(({ href }) => href.split('#')[0]!))]
    // Pages of operations and of errors differ only in their text, so one of each stands for all.
    const generated = /^\/(?:docs\/api|problems)\//
    const paths = [
      ...all.filter((path) => !generated.test(path)),
      '/docs/api/getTopic',
      '/problems/forbidden',
    ]
    assert.ok(paths.includes('/docs/groups'))
    const reader = await browser.newPage()
    const faults = collectFaults(reader)
    // Module scripts have run when a page has loaded.
    for (const path of [...paths, '/docs', '/docs/api', '/docs/api/frames', '/problems']) {
      assert.equal((await reader.goto(url + path))?.status(), 200, path)
      assert.deepEqual(faults, [], path)
    }
  })
})
