import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { promisify } from 'node:util'
import type { Locator, Page } from 'playwright-core'
import { within } from '../../support/eventually.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import {
  accessibilityFindings,
  DESKTOP,
  openPage,
  startBrowser,
  untilTrue,
  WITH_BROWSER,
} from './support/browser.ts'
import { ask, flights, produceFlights } from './support/sample-data.ts'

const WAIT_MS = 20_000
const AWKWARD = `{"id":12345678901234567890,\n  "note":"it's \\"$HOME\\" \`pwd\` Zürich 😀"}\n`
const HOSTILE = '<img src=x onerror="document.title=1"><script>document.title=1</script>'

const rowsOf = (page: Page) => page.locator('[role=rowgroup] [role=row]')
const panelOf = (page: Page) => page.getByRole('complementary', { name: 'Record' })
const clipboardOf = (page: Page) => page.evaluate<string>('navigator.clipboard.readText()')
const untilText = (locator: Locator, pattern: RegExp) =>
  within(WAIT_MS, async () => assert.match(await locator.innerText(), pattern))

test('the records of a topic', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const { url } = (await startLocalDev(t, { brokers: 1 })).broker('1')
  await Promise.all([
    ask(url, 'PUT /v1/topics/flights', { partitions: 3 }),
    ask(url, 'PUT /v1/topics/odd', {}),
  ])
  await produceFlights(url, flights().slice(0, 300))
  const page = await openPage(t, browser, `${url}/console/topics/flights`, { timezoneId: 'Asia/Tokyo' })
  const dialog = page.getByRole('dialog')
  const panel = panelOf(page)
  const show = (fragment: string) => page.evaluate(`location.hash = ${JSON.stringify(fragment)}`)
  /** The value, and all that the producer has chosen besides it. */
  const stored = async (topic: string, partition: number, offset: number) => {
    const path = `/v1/topics/${topic}/partitions/${partition}/records`
    const value = Buffer.from(await (await fetch(`${url}${path}/${offset}`)).arrayBuffer())
    const { records } = (await ask(url, `GET ${path}?from=${offset}`)) as {
      records: Record<string, unknown>[]
    }
    const { key, headers, contentType } = records[0]!
    return { value, key, headers, contentType }
  }
  const produce = async () => {
    await dialog.getByRole('button', { name: 'Produce' }).click()
    const receipt = await dialog.getByText(/^Stored in/).innerText()
    return receipt.match(/\d+/g)!.map(Number) as [partition: number, offset: number]
  }

  await t.test('a quiet topic shows its latest records, and scrolling reaches the first', async () => {
    await page.getByText('300 records received').waitFor()
    await page.getByRole('columnheader', { name: 'destination' }).waitFor()
    await page.getByRole('grid').evaluate((list) => list.scrollTo(0, 1e6))
    await page.locator('[aria-rowindex="301"]').waitFor()
    assert.ok((await page.getByRole('row').count()) <= 60)
    await produceFlights(url, flights().slice(300, 307))
    await page.getByRole('button', { name: 'Held 7 new' }).waitFor()
    await page.keyboard.press('Space')
    await page.locator('[aria-rowcount="308"] [aria-rowindex="2"]').waitFor()
    await page.setViewportSize({ ...DESKTOP, height: 1_400 })
    await page.locator('[aria-rowindex="32"]').waitFor()
    await page.setViewportSize(DESKTOP)
  })

  await t.test(
    'the button and its curl line store the same record, and a filter and a link find it',
    async (t) => {
      await page.keyboard.press('p')
      await dialog.getByRole('textbox', { name: /^Key/ }).fill("O'Hare & ü+")
      await dialog.getByRole('textbox', { name: /^Value/ }).fill(AWKWARD)
      await dialog.getByRole('textbox', { name: /^Headers/ }).fill('traceId: grüße\nsource: test')
      const [partition, offset] = await produce()
      const expected = {
        value: Buffer.from(AWKWARD),
        key: "O'Hare & ü+",
        headers: { traceId: 'grüße', source: 'test' },
        contentType: 'application/json',
      }
      assert.deepEqual(await stored('flights', partition, offset), expected)
      const slotLink = await dialog.getByRole('link', { name: 'See how' }).getAttribute('href')
      assert.deepEqual(await accessibilityFindings(page), [])

      await dialog.getByRole('button', { name: 'Copy' }).click()
      await promisify(execFile)('sh', ['-c', await clipboardOf(page)])
      assert.deepEqual(await stored('flights', partition, offset + 1), expected)
      await dialog.getByRole('button', { name: 'Close' }).click()

      await page.keyboard.press('f')
      await page.keyboard.type('id > 1')
      await page.getByText('Write the field directly before >').waitFor()
      await page.getByRole('textbox', { name: 'Filter' }).fill('id:12345678901234567890 header.traceid:grüße')
      await page.keyboard.press('Enter')
      await page.getByText('All records searched, 2 found').waitFor()
      assert.equal(await rowsOf(page).first().locator('mark').innerText(), '12345678901234567890')
      await within(WAIT_MS, async () => {
        await page.keyboard.press('j')
        assert.equal(await rowsOf(page).last().getAttribute('aria-selected'), 'true')
      })
      await page.keyboard.press('Enter')
      await untilText(panel, /"id": 12345678901234567890,.*traceId: grüße.*ballot/s)
      assert.equal(await panel.getByRole('link', { name: /^slot/ }).getAttribute('href'), slotLink)
      assert.match(slotLink ?? '', new RegExp(`^/console/topics/flights/${partition}#slot=\\d+$`))
      await page.keyboard.press('c')
      assert.equal(await clipboardOf(page), AWKWARD)
      await page.keyboard.press('l')
      const other = await openPage(t, browser, await clipboardOf(page), { timezoneId: 'Asia/Tokyo' })
      await untilText(panelOf(other), /ballot/)
      // The first panel says "Copied" for a moment.
      await within(WAIT_MS, async () =>
        assert.equal(await panelOf(other).innerText(), await panel.innerText()),
      )
      await other.keyboard.press('u')
      await untilText(panelOf(other), /Stored .* UTC/)
      await page.keyboard.press('Escape')
      await panel.waitFor({ state: 'detached' })
    },
  )

  await t.test('a drag in the time bar reads that range, and an offset can be typed', async () => {
    await page.goto(`${url}/console/topics/flights`)
    const { x, y, width } = (await page.getByRole('img', { name: /Use From/ }).boundingBox())!
    await page.mouse.move(x + 1, y + 10)
    await page.mouse.down()
    await page.mouse.move(x + width - 1, y + 10)
    await page.getByText(/^309 records from/).waitFor()
    await page.mouse.up()
    await page.getByText(/^309 records read$/).waitFor()
    assert.match(page.url(), /#from=20.+Z&to=20.+Z/)
    await page.getByRole('button', { name: /^From/ }).click()
    await dialog.getByRole('button', { name: 'Offset' }).click()
    await dialog.getByRole('spinbutton', { name: 'Offset' }).fill('17')
    await page.keyboard.press('Enter')
    await page.locator('[id="record-0:17"][aria-rowindex="2"]').waitFor()
  })

  await t.test('hostile, binary and large values are shown safely', async () => {
    await page.goto(`${url}/console/topics/odd`)
    await page.getByText('No records yet').waitFor()
    const image = await page.screenshot({ clip: { x: 0, y: 0, width: 100, height: 100 } })
    const large = `${'a line of text\n'.repeat(70_000).slice(0, 2 ** 20 - 7)}the end`
    const values = [
      [HOSTILE, 'text/html'],
      [image, 'image/png'],
      [large, 'text/plain'],
    ] as const
    for (const [body, type] of values)
      await fetch(`${url}/v1/topics/odd/records`, { method: 'POST', body, headers: { 'Content-Type': type } })
    // A row that arrives during the click would push this one away.
    await page.getByText('3 records received').waitFor()
    await rowsOf(page).filter({ hasText: HOSTILE }).click()
    await panel.getByText(HOSTILE).waitFor()
    assert.equal(await page.locator('main img, main script').count(), 0)

    await rowsOf(page).filter({ hasText: 'image/png' }).click()
    await untilTrue(page, 'document.querySelector("aside img[src^=blob]")?.naturalWidth > 0')
    await panel.getByRole('button', { name: 'Hex' }).click()
    await untilText(panel, /000000 {2}89 50 4e 47 0d 0a 1a 0a {2}\.PNG/)
    await panel.getByRole('button', { name: 'Produce again' }).click()
    assert.deepEqual(await stored('odd', ...(await produce())), await stored('odd', 0, 1))
    await dialog.getByRole('button', { name: 'Close' }).click()

    await show('at=0:2')
    const shownText = async () => (await panel.locator('pre').allTextContents()).join('')
    await panel.getByText('1,048,576 bytes').waitFor()
    assert.equal(await shownText(), large.slice(0, 64 * 1024))
    await panel.getByRole('button', { name: 'Show all' }).click()
    await within(WAIT_MS, async () => assert.ok((await shownText()) === large))
    const [download] = await Promise.all([page.waitForEvent('download'), panel.getByText('Download').click()])
    assert.ok(readFileSync(await download.path(), 'utf8') === large)
  })

  await t.test(
    'a failed produce says whether the record may be stored, and a retry stores it once',
    async () => {
      await page.getByRole('button', { name: 'Produce', exact: true }).click()
      await dialog.getByRole('textbox', { name: /^Value/ }).fill('once')
      // The broker gets each request, but its response is lost.
      await page.route('**/records', (route) => route.fetch().then(() => route.abort()))
      await page.keyboard.press('Control+Enter')
      await dialog.getByText('The record may have been stored.').waitFor()
      await page.unroute('**/records')
      const json = {
        code: 'no-leader',
        status: 503,
        title: 'No leader',
        sideEffects: 'none',
        retryable: true,
      }
      await page.route(
        '**/records',
        (route) => route.fulfill({ status: 503, contentType: 'application/problem+json', json }),
        { times: 1 },
      )
      await page.keyboard.press('Control+Enter')
      await dialog.getByText('No leader').waitFor()
      assert.ok(await dialog.getByText('The record may have been stored.').isVisible())
      await page.keyboard.press('Control+Enter')
      await dialog.getByText('Already stored in partition 0 at offset 4').waitFor()
      await ask(url, 'PATCH /v1/topics/odd', { config: { closed: true } })
      await page.keyboard.press('Control+Enter')
      await dialog.getByText('The record was not stored.').waitFor()
    },
  )
})
