import assert from 'node:assert/strict'
import { test } from 'node:test'
import { within } from '../../support/eventually.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import { bearer } from '../access/secured-cluster.ts'
import { findingsInBothLooks, openPage, startBrowser, WITH_BROWSER } from './support/browser.ts'
import { ask } from './support/sample-data.ts'

const TOPIC = '/v1/topics/mails'
/** It has what the form does not show, and a number that parsing would round. */
const WEEKLY =
  '{"cron":"0 9 29 2 *","timeZone":"Asia/Tokyo","partition":1,"value":{"id":9007199254740993},"headersBase64":{"raw":"/w=="}}'

test('records for later', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const { url } = (await startLocalDev(t, { brokers: 1 })).broker('1')
  await ask(url, `PUT ${TOPIC}`, { partitions: 2 })
  await ask(url, `PUT ${TOPIC}/groups/mailer`, { mode: 'queue' })
  const page = await openPage(t, browser, `${url}/console/topics/mails#tab=schedules`)
  const dialog = page.getByRole('dialog')
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const textAt = async (path: string) => (await fetch(url + TOPIC + path)).text()

  await t.test('the produce dialog delays a record, and Run now appends it', async () => {
    await press('Schedule a record')
    await dialog.getByLabel('Value').fill('welcome')
    await dialog.getByLabel('Delay').fill('3d')
    await see('/v1/topics/mails/records?delay=3d')
    await press('Schedule')
    await see(/^Scheduled for /)
    assert.deepEqual(await findingsInBothLooks(page), [])
    await press('Close')
    const row = page.getByRole('row', { name: /^in 3 days .* once owned by anonymous welcome/ })
    await row.waitFor()
    assert.doesNotMatch(await textAt('/records?from=earliest'), /welcome/)
    await row.getByRole('button', { name: 'Run now' }).click()
    await press('Run now')
    await within(30_000, async () => assert.match(await textAt('/records?from=earliest'), /"text":"welcome"/))
  })

  await t.test('an edit changes only what was edited', async () => {
    const headers = { 'Content-Type': 'application/json' }
    await fetch(`${url}${TOPIC}/schedules/leap`, { method: 'PUT', headers, body: WEEKLY })
    const before = await textAt('/schedules/leap')
    await page.getByRole('row', { name: /leap 0 9 29 2 \* Asia\/Tokyo .*9007199254740993/ }).waitFor()
    assert.deepEqual(await findingsInBothLooks(page), [])
    await press('Edit: leap')
    await dialog.getByLabel('Cron').fill('0 10 29 2 *')
    await press('Schedule')
    await see('It has replaced the schedule leap.')
    assert.equal(await textAt('/schedules/leap'), before.replace('0 9 ', '0 10 ').replace('T00:', 'T01:'))
    await press('Close')
  })

  await t.test('the list is searched by name and key, and limited to recurring schedules', async () => {
    await ask(url, `PUT ${TOPIC}/schedules/lease`, { delay: '1d', key: 'ada', text: 'x' })
    await page.getByLabel('Name prefix').fill('lea')
    await see('2 schedules whose name begins with “lea”')
    await press('Recurring')
    await see('1 recurring schedule whose name')
    await page.getByLabel('Key prefix').fill('ad')
    await see('No recurring schedules whose name')
    await press('All')
    await page.getByRole('row', { name: /lease once/ }).waitFor()
    assert.equal(await page.locator('tbody tr').count(), 1)
    await ask(url, `DELETE ${TOPIC}/schedules/lease`)
  })

  await t.test(
    'a group lists the schedules of its topic, and says if it was too late to cancel',
    async () => {
      await ask(url, `PUT ${TOPIC}/schedules/late`, { delay: '1d', text: 'too late' })
      await page.goto(`${url}/console/groups/mails/mailer`)
      await page.getByRole('link', { name: 'Scheduled 2' }).click()
      await press('Cancel: late')
      await ask(url, `POST ${TOPIC}/schedules/late/run`)
      await within(30_000, async () => assert.match(await textAt('/schedules/late'), /schedule-not-found/))
      await press('Cancel the schedule')
      await see('It was too late to cancel late')
      await press('Cancel: leap')
      await press('Cancel the schedule')
      await see('The schedule leap is cancelled.')
      await see('No record is scheduled.')
    },
  )

  await t.test('an observer sees neither the records, nor buttons, nor the tab of webhooks', async () => {
    await ask(url, `PUT ${TOPIC}/schedules/private`, { delay: '1d', text: 'salary' })
    const create = async (grant: string, as?: string) =>
      (
        (await ask(url, 'POST /v1/api-keys', { name: grant, grants: [grant] }, bearer(as))) as {
          secret: string
        }
      ).secret
    const key = await create('observe', await create('admin'))
    await page.goto(`${url}/console/topics/mails#tab=schedules`)
    await page.getByLabel('Key or a token').fill(key)
    await page.keyboard.press('Enter')
    const row = page.getByRole('row', { name: /private once owned by \S+ you may not read this topic/ })
    await row.waitFor()
    assert.equal(await row.getByRole('button').count(), 0)
    assert.equal(await page.getByRole('link', { name: 'Webhooks' }).count(), 0)
    assert.equal(await page.getByLabel('Key prefix').count(), 0)
    assert.equal((await fetch(`${url}${TOPIC}/schedules?keyPrefix=a`, { headers: bearer(key) })).status, 403)
  })
})
