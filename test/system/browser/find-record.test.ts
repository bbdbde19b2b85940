import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { recordOfLine } from '../../../src/cli/transfer/record-line.ts'
import { decodeBinary, encodeBinary } from '../../api/http/ws/binary-frames.ts'
import { within } from '../../support/eventually.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import { accessibilityFindings, openPage, PHONE, startBrowser, WITH_BROWSER } from './support/browser.ts'
import { produceOrders } from './support/orders.ts'
import { ask } from './support/sample-data.ts'

const WAIT_MS = 20_000

/** All that a producer has chosen, as a binary session delivers it. */
async function stored(url: string, topic: string, offset: number) {
  const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, 'synod.v1.bin')
  const subscribe = {
    type: 'subscribe',
    id: 'a',
    sid: 'a',
    topic,
    from: `${offset}`,
    credit: { records: 1, bytes: 1 },
  }
  socket.on('open', () => socket.send(encodeBinary(subscribe)))
  const { frame, values } = await new Promise<ReturnType<typeof decodeBinary>>((resolve) =>
    socket.on(
      'message',
      (data: Buffer) => decodeBinary(data).frame['type'] === 'records' && resolve(decodeBinary(data)),
    ),
  )
  socket.terminate()
  const {
    offset: _,
    timestamp: _time,
    size: _size,
    ...head
  } = (frame['records'] as Record<string, unknown>[])[0]!
  return { ...head, value: values.toString('latin1') } as Record<string, unknown>
}

test('finding a record', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const { url } = (await startLocalDev(t, { brokers: 1 })).broker('1')
  for (const topic of ['orders', 'odd', 'copies'])
    await ask(url, `PUT /v1/topics/${topic}`, { replicationFactor: 1 })
  await produceOrders(url, 'orders', 5_200)
  const page = await openPage(t, browser, `${url}/console/topics/orders`, { timezoneId: 'Asia/Tokyo' })
  const press = (name: string | RegExp) => page.getByRole('button', { name }).first().click()
  const filter = page.getByRole('textbox', { name: 'Filter' })
  const rows = page.locator('[role=rowgroup] [role=row]')
  const panel = page.getByRole('complementary', { name: 'Record' })
  const dialog = page.getByRole('dialog')

  await t.test('a live search covers the whole topic, by key or by filter', async () => {
    const key = page.getByRole('textbox', { name: 'Key' })
    await key.fill('ORDER-4011')
    await key.press('Enter')
    await page.getByText('A key must be exactly').waitFor()
    await key.fill('order-4012')
    await key.press('Enter')
    await rows.getByText('order-4012').waitFor()
    await page.goBack()
    await page.goBack()
    await filter.fill('orderid:4011')
    await rows.locator('mark').getByText('4011').waitFor()
    await page.getByText('All records searched, 1 found').waitFor()
  })

  await t.test('a column shows a field from the end of a long value, which begins folded', async () => {
    await rows.first().click()
    await panel.getByText('40 items').waitFor()
    await press('Add column total')
    await page.getByRole('gridcell', { name: '40.7', exact: true }).waitFor()
    await press('Fold "items"')
    await panel.getByText('"SKU-77"').waitFor()
  })

  await t.test('yesterday’s orders are found by the producer’s time, and a typo is corrected', async () => {
    await page.goto(`${url}/console/topics/orders`)
    await press(/^From/)
    await press('Yesterday')
    await page.getByText('A range uses the time at which records were stored.').waitFor()
    await press('Use the producer’s time')
    await page.getByText(/the first 500 are listed/).waitFor()
    const day = { month: 'short', day: '2-digit', timeZone: 'Asia/Tokyo' } as const
    const from = Date.parse(/from=([^&]+)/.exec(page.url())![1]!)
    assert.ok((await rows.first().innerText()).startsWith(new Date(from).toLocaleDateString('en-US', day)))
    await filter.fill('custmer.name:jurgen*')
    await filter.press('Enter')
    await press('Did you mean customer.name:jurgen*')
    await rows.first().getByText('Jürgen Groß').waitFor()
  })

  await t.test('the filter, the range, the columns and the record survive Back and a reload', async () => {
    const state = async () => ({
      filter: await filter.inputValue(),
      range: await page.getByRole('button', { name: /^From/ }).innerText(),
      columns: (await page.getByRole('columnheader').allInnerTexts()).slice(2),
      record: await panel.getByRole('group', { name: 'Value', exact: true }).innerText(),
    })
    await press('Columns')
    await dialog.getByRole('checkbox', { name: 'customer.address.city' }).check()
    await press('Done')
    await page.getByRole('columnheader', { name: 'customer.address.city' }).waitFor()
    await rows.first().click()
    await panel.getByText('"Jürgen Groß"').waitFor()
    const before = await state()
    assert.deepEqual(before.columns, ['customer.address.city'])
    assert.deepEqual(await accessibilityFindings(page), [])
    await press('Filter by this orderId')
    await page.getByText(/searched, 1 found$/).waitFor()
    assert.match(await filter.inputValue(), /^customer\.name:jurgen\* orderId:\d+$/)
    await page.goBack()
    await within(WAIT_MS, async () => assert.deepEqual(await state(), before))
    await filter.fill('status:open')
    await page.waitForURL(/status:open/)
    await page.goBack()
    await page.reload()
    await within(WAIT_MS, async () => assert.deepEqual(await state(), before))
  })

  await t.test('an export has the matches that the list has not loaded', async () => {
    await page.goto(`${url}/console/topics/orders#filter=header.source:app&columns=customer.name`)
    await press('Export')
    await dialog.getByText('every record in orders that matches header.source:app').waitFor()
    const save = async (name: string) => {
      const [download] = await Promise.all([page.waitForEvent('download'), press(name)])
      await dialog.getByText(`${download.suggestedFilename()} has 1,300 records`).waitFor()
      return readFileSync(await download.path(), 'utf8')
        .trimEnd()
        .split('\n')
    }
    const lines = await save('Save as JSON Lines')
    assert.equal(new Set(lines).size, 1_300)
    const placement = {
      partitionCount: 1,
      config: {
        partitioner: 'murmur2',
        priorities: null,
        cleanup: 'delete',
        keyIndex: false,
        keyPlacement: 'checked',
      },
      isRepartitioned: false,
      keylessCount: 0,
    } as const
    for (const line of lines) recordOfLine(line, 1, placement)
    assert.match((await save('Save as CSV'))[1]!, /,0,0,"order-4000","Ada Lovelace","text",/)
    await press('Close')
  })

  await t.test('misleading bytes are shown as signs in rows, keys, headers and the panel', async () => {
    const records = [
      { key: 'admin\u200b', text: 'a\u202eb ', headers: { note: ' x' }, headersBase64: { id: '/w==' } },
    ]
    await ask(url, 'POST /v1/topics/odd/batches', { records })
    await page.goto(`${url}/console/topics/odd#at=0:0`)
    await within(WAIT_MS, async () => {
      assert.deepEqual(await rows.locator('.sign').allInnerTexts(), ['U+200B', 'U+202E', '␣'])
      assert.deepEqual(await panel.locator('.sign').allInnerTexts(), ['U+200B', 'U+202E', '␣', '␣', '\\xFF'])
    })
    assert.doesNotMatch(await page.locator('main').innerText(), /[\u200b\u202e]/)
    const phone = await openPage(t, browser, page.url(), { viewport: PHONE })
    await phone.getByRole('button', { name: 'Hex' }).click()
    await phone.reload()
    await phone.getByText('61 e2 80 ae 62 20').waitFor()
    assert.deepEqual(await accessibilityFindings(phone), [])
  })

  await t.test('"Produce again" changes only what was edited', async () => {
    const headers = {
      'Content-Type': 'text/hl7v2',
      'Record-Headers-Base64': 'Via=YQ==, id=AP8=, Via=Yg==, Pad=IHg=',
    }
    await fetch(`${url}/v1/topics/copies/records?key=a%0Ab`, {
      method: 'POST',
      headers,
      body: 'A|1\rB|2\r\nC|3',
    })
    await fetch(`${url}/v1/topics/copies/records`, { method: 'POST', body: Buffer.from(' {"a": 1.50}\r\n') })
    const records = [
      { value: 42, key: '' },
      { text: '{"a":1}', keyBase64: '/w==', headers: { Trace: 'x' } },
      { base64: 'aGk=' },
      { text: '\ufeffa', contentType: 'text/plain; name=grüße😀' },
    ]
    await ask(url, 'POST /v1/topics/copies/batches', { records })
    const copy = async (offset: number, typed: string) => {
      await page.goto(`${url}/console/topics/copies#at=0:${offset}`)
      await panel.getByText(`copies / 0 / ${offset}`).waitFor()
      await press('Produce again')
      if (typed !== '') {
        await dialog.getByRole('textbox', { name: /^Value/ }).press('Control+End')
        await page.keyboard.type(typed)
      }
      await dialog.getByRole('button', { name: 'Produce' }).click()
      const receipt = await dialog.getByText(/^Stored in/).innerText()
      await dialog.getByRole('button', { name: 'Close' }).click()
      return stored(url, 'copies', Number(/\d+$/.exec(receipt)![0]))
    }
    const original = await stored(url, 'copies', 0)
    assert.equal((original['headerList'] as unknown[]).length, 4)
    assert.deepEqual(await copy(0, '4\nD'), { ...original, value: 'A|1\rB|2\r\nC|34\rD' })
    for (let offset = 1; offset <= 5; offset++)
      assert.deepEqual(await copy(offset, ''), await stored(url, 'copies', offset))
  })

  await t.test('a record that was trimmed is not replaced by another', async () => {
    await ask(url, 'POST /v1/topics/odd/partitions/0/trim', { beforeOffset: 1 })
    await page.goto(`${url}/console/topics/odd#at=0:0`)
    await page.getByText('No records left').waitFor()
    await panel.getByRole('alert').waitFor()
  })

  await t.test('both ends of a time bar of several days have a date', async () => {
    const from = new Date(Date.now() - 72 * 3_600_000).toISOString()
    const json = { from, bucketMs: 3_600_000, counts: Array(72).fill(1), missingPartitions: [] }
    await page.route('**/histogram*', (route) => route.fulfill({ json }))
    await page.setViewportSize({ width: 1_440, height: 900 })
    await page.goto(`${url}/console/topics/orders`)
    await page
      .locator('.time-bar')
      .getByText(/^\d{4}-\d\d-\d\d /)
      .nth(1)
      .waitFor()
  })
})
