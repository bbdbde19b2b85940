import assert from 'node:assert/strict'
import { test } from 'node:test'

import { eventually } from '../../support/eventually.ts'
import { upTo } from '../../support/lists.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import {
  accessibilityFindings,
  findingsInBothLooks,
  openPage,
  startBrowser,
  WITH_BROWSER,
} from './support/browser.ts'
import { ask } from './support/sample-data.ts'

const GROUP = '/v1/topics/emails/groups/mailer'

test('why is this job stuck?', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const { url } = (await startLocalDev(t, { brokers: 1 })).broker('1')
  await ask(url, 'PUT /v1/topics/emails', {})
  const body = `{"records":[${upTo(30)
    .map((index) => `{"key":"user-${index}","value":{"id":90071992547409${index + 10}1}}`)
    .join()}]}`
  await fetch(`${url}/v1/topics/emails/batches`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
  })
  await ask(url, 'PUT /v1/topics/emails/groups/archive', { from: 'latest' })
  const lease = async (query: string) =>
    (await ask(url, `POST ${GROUP}/fetch?mode=queue&limit=100&${query}`)) as {
      delivery: string
      records: { offset: number }[]
    }
  const { delivery } = await lease('member=ann')
  const reasonOf = (offset: number) => (offset < 24 ? `order ${offset} not found` : 'mailbox full')
  const failed = upTo(29).map((offset) => ({
    record: `0@${offset}`,
    reason: reasonOf(offset),
    delayMs: 7_000_000,
  }))
  await ask(url, `PATCH ${GROUP}`, { config: { leaseMs: 600_000 } })
  await ask(url, `POST ${GROUP}/settle`, { delivery, failed, extend: true })

  const page = await openPage(t, browser, `${url}/console/`)
  const dialog = page.getByRole('dialog')
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const follow = (name: string | RegExp) => page.getByRole('link', { name, exact: true }).first().click()
  const act = async (name: string, verb: string) => {
    await page.getByRole('button', { name, exact: true }).click()
    await dialog.getByRole('button', { name: verb, exact: true }).click()
    await dialog.waitFor({ state: 'detached' })
  }

  await t.test('the overview leads to the jobs, with their exact values and their errors', async () => {
    await see('The broker is up, but 1 consumer group needs attention.')
    await follow('mailer')
    await page
      .getByRole('row', { name: /0@0 user-0 {"id":90071992547409101} order 0 not found 1 of \d+ in \d+ min/ })
      .waitFor()
    await page.getByRole('row', { name: /^24 .*order \* not found/ }).waitFor()
    assert.deepEqual(await accessibilityFindings(page), [])
  })

  await t.test('the tab, the error and the page survive a reload and Back', async () => {
    await follow('order * not found')
    await see('24 delayed records with this error')
    await page.getByRole('button', { name: 'Next' }).click()
    await see('user-10')
    await follow('0@10')
    await page.waitForURL(/topics\/emails/)
    await page.goBack()
    await see('user-10')
    await page.reload()
    await see('user-10')
    await see('24 delayed records with this error')
    await page.goBack()
    await see('user-0')
  })

  await t.test('a selection is parked, and all jobs with one error are retried', async () => {
    await page.getByLabel('Select 0@1', { exact: true }).check()
    await page.getByLabel('Select 0@3', { exact: true }).check()
    await act('Park 2', 'Park')
    await see('Parked 2 records.')
    await act('Retry now: mailbox full', 'Retry')
    await see('Retrying 5 records.')
    assert.deepEqual(
      (await lease('member=bob')).records.map(({ offset }) => offset),
      [24, 25, 26, 27, 28],
    )
    await follow(/^Running/)
    await page.getByRole('row', { name: /0@29 user-29 .* ann/ }).waitFor()
    await follow(/^Parked/)
    await act('Dismiss all 2', 'Dismiss')
    await see('No record is parked.')
  })

  await t.test('the list puts the worst group first', async () => {
    await follow('Consumer groups')
    await see('1 of 2 groups needs attention.')
    assert.deepEqual(await page.locator('.row-link').allInnerTexts(), ['mailer', 'archive'])
  })

  await t.test('a waiting job is cancelled, and its key leads to its state in each group', async () => {
    await ask(url, 'POST /v1/topics/emails/batches', { records: [{ key: 'user-0', value: 'again' }] })
    await follow('Topics')
    await follow(/^Failing: mailer/)
    await see(/attempts have all failed/)
    await follow('Waiting 1')
    await act('Park: 0@30', 'Park')
    await see('No record waits for a worker.')
    await page.getByLabel('Find a job by its key').fill('user-0')
    await page.keyboard.press('Enter')
    await page.getByRole('row', { name: /0@30 .* Parked .* before any attempt/ }).waitFor()
    await page.getByRole('row', { name: /0@0 .* Delayed after 1 attempt.* order 0 not found/ }).waitFor()
    assert.deepEqual(await findingsInBothLooks(page), [])
    await follow('0@30')
    await see(/archive Waiting/)
    await see(/mailer Parked/)
    assert.deepEqual(await accessibilityFindings(page), [])
  })

  await t.test('the chart has the share of failed attempts', async () => {
    await eventually(async () =>
      assert.match(JSON.stringify(await ask(url, `GET ${GROUP}/lag`)), /"failed":29/),
    )
    await ask(url, `POST ${GROUP}/records`, { action: 'retry', records: ['0@4', '0@5', '0@6', '0@7'] })
    await ask(url, `POST ${GROUP}/settle`, {
      delivery: (await lease('')).delivery,
      done: ['0@4'],
      rest: 'failed',
    })
    await follow('mailer')
    await see(/About \d+% of its recent attempts have failed/)
    await see(/^\d+ failed \((75|96)%\)/)
  })

  await t.test('a schema is set, fills the produce form, and counts its refusals', async () => {
    const properties = {
      to: { type: 'string', minLength: 1 },
      replies: { type: 'array', items: { $ref: '#' } },
    }
    await page.goto(`${url}/console/topics/emails#tab=settings`)
    await page.getByRole('button', { name: 'Change the schema' }).click()
    await dialog.getByLabel('JSON Schema').fill(JSON.stringify({ title: 'Mail', properties }))
    await dialog.getByRole('button', { name: 'Change', exact: true }).click()
    await see('Values must match the schema Mail.')
    await page.getByRole('button', { name: 'Produce' }).click()
    assert.deepEqual(JSON.parse(await dialog.locator('.value-editor textarea').inputValue()), {
      to: '',
      replies: [],
    })
    await dialog.getByRole('button', { name: 'Produce' }).click()
    await see('refused 1 write')
    await page.goto(`${url}/console/groups`)
    await see(/groups needs? attention/)
  })

  await t.test('a verdict does not outlast its source', async () => {
    await page.route(/\/groups(?:\?|\/archive$)/, (route) =>
      route.fulfill({
        status: 503,
        contentType: 'application/problem+json',
        json: { code: 'no-quorum', title: 'No quorum', status: 503, retryable: true },
      }),
    )
    await see('The state of the groups is unknown.')
    await follow('Overview')
    await see('The broker is up, but the state of some consumer groups is unknown.')
  })

  await t.test(
    'a group leads to its dead letters, and the progress of a redrive asks for no worker',
    async () => {
      const group = '/v1/topics/emails/groups/sender'
      await ask(url, 'PUT /v1/topics/dead', {})
      await ask(url, `PUT ${group}`, { mode: 'queue', config: { maxAttempts: 1, deadLetterTopic: 'dead' } })
      const leased = (await ask(url, `POST ${group}/fetch?limit=2`)) as { delivery: string }
      await ask(url, `POST ${group}/settle`, { delivery: leased.delivery, rest: 'failed' })
      await page.goto(`${url}/console/groups/emails/sender#tab=parked`)
      await see('2 records there have not been redriven')
      await see('synod group redrive emails sender')
      await page.getByRole('link', { name: 'dead', exact: true }).waitFor()
      assert.deepEqual(await accessibilityFindings(page), [])

      await ask(url, 'PUT /v1/topics/dead/groups/redrive.emails.sender', { from: '-1' })
      await see('1 record there has not been redriven')
      await page.goto(`${url}/console/groups/dead/redrive.emails.sender`)
      await see('1 dead letter awaits a look')
      await see('Start no worker here')
      assert.equal(await page.getByText('synod work').count(), 0)
      for (const width of [320, 360, 400, 440]) {
        await page.setViewportSize({ width, height: 900 })
        const words = await page.locator('.code-line span', { hasText: /^--/ }).all()
        const lineCounts = words.map((word) => word.evaluate((span) => span.getClientRects().length))
        assert.deepEqual(await Promise.all(lineCounts), [1, 1])
      }
    },
  )
})
