import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import { startLocalDev } from '../../support/local-broker.ts'
import {
  accessibilityFindings,
  openPage,
  PHONE,
  startBrowser,
  untilTrue,
  WITH_BROWSER,
} from './support/browser.ts'

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
const caption = (page: Page, text: string) => page.locator('.caption', { hasText: text }).waitFor()
const answer = (page: Page, text: string) => page.locator('.question', { hasText: text }).waitFor()

/** The layout estimates the widths of labels. This measures them with the browser's font. */
const OVERLAPPING_LABELS = `[...document.querySelectorAll('.labels text')].flatMap((one, index, all) =>
  all.slice(index + 1).filter((other) => {
    const [a, b] = [one.getBBox(), other.getBBox()]
    return a.x < b.x + b.width && b.x < a.x + a.width && Math.abs(a.y - b.y) < 12
  }).map((other) => one.textContent + ' and ' + other.textContent))`

test('Learn Paxos', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const cluster = await startLocalDev(t, { brokers: 1 })
  const lessons = `${cluster.broker('1').url}/console/learn`

  await t.test('a reader rewinds, starts the old leader, and gets the other ending as a link', async (t) => {
    const page = await openPage(t, browser, `${lessons}/5`)
    await page.getByRole('row', { name: /^b No answer.* On none of 3 disks/ }).waitFor()
    await press(page, 'Rewind')
    await page.getByRole('img', { name: 'Slot 2: b, not known to be chosen' }).waitFor()
    await press(page, 'Start broker 1')
    await answer(page, 'Both endings are correct')
    assert.equal(await page.getByRole('img', { name: 'Slot 2: b, chosen' }).count(), 3)
    assert.equal(page.url(), `${lessons}/5#propose:b@2,kill1@12,start1@300`)
    await page.reload()
    await answer(page, 'Both endings are correct')
    await page.goBack()
    await answer(page, 'Press Rewind')
  })

  await t.test('the diagram explains itself by keyboard, step by step, and as a table', async (t) => {
    const page = await openPage(t, browser, `${lessons}/8`, { colorScheme: 'dark', reducedMotion: 'reduce' })
    await page.getByText('Slot 2 has two chosen records: b and c.').waitFor()
    await page.locator('.item[tabindex="0"]').focus()
    await caption(page, 'The network no longer connects brokers 1 and 2 with brokers 3 and 4.')
    await page.keyboard.press('ArrowRight')
    await caption(page, 'The producer sends the record “b” to broker 1.')
    await page.getByText('As a table').click()
    await page.locator('.message-diagram tbody tr').first().waitFor()
    assert.equal(await page.locator('.message-diagram tbody tr').count(), await page.locator('.item').count())
    assert.deepEqual(await accessibilityFindings(page), [])
    assert.deepEqual(await page.evaluate(OVERLAPPING_LABELS), [])
    for (let step = 0; step < 3; step++) await press(page, 'Step back')
    await caption(page, 'Broker 4 has written “c” to its disk')
    assert.equal(await page.getByText('two chosen records').count(), 0)
  })

  await t.test('the lessons work on a phone after the only broker has died', async (t) => {
    const page = await openPage(t, browser, `${lessons}/1`, { viewport: PHONE })
    await answer(page, 'there is none yet')
    assert.equal(await page.locator('.labels text:visible', { hasText: 'prepare' }).count(), 0)
    for (const name of ['Start', 'Next step']) await press(page, name)
    await answer(page, 'It sends prepare')
    await press(page, 'Show all')
    await answer(page, 'Can the last broker')
    await cluster.stopBroker('1')
    await page.getByRole('link', { name: '9 Your own cluster' }).click()
    await press(page, '7')
    await page.getByRole('button', { name: 'Replay' }).waitFor()
    await press(page, 'Send record a')
    await page.getByRole('row', { name: /^a Stored .* on 7 of 7 disks/ }).waitFor()
    await untilTrue(page, `document.querySelector('.scroller').scrollTop > 0`)
    // Otherwise axe reports the buttons that happen to be behind the fixed header.
    await page.evaluate('scrollTo(0, 0)')
    assert.deepEqual(await accessibilityFindings(page), [])
    assert.deepEqual(await page.evaluate(OVERLAPPING_LABELS), [])
  })
})
