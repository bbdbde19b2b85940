import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startDev } from '../../support/dev-cluster.ts'
import { accessibilityFindings, openPage, startBrowser, WITH_BROWSER } from './support/browser.ts'

test('a newcomer stores a record, kills its leader, and then the majority', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const cluster = await startDev(t, { args: ['--no-restart'] })
  const page = await openPage(t, browser, `${cluster.broker('3').url}/console/`)
  const announced = (text: string) => page.getByRole('status').getByText(text).waitFor({ state: 'attached' })
  const steps = page.getByRole('region', { name: 'First steps' })
  const cell = page.getByRole('link', { name: /^Partition 0/ })

  await announced('Everything is up.')
  await steps.getByRole('button', { name: 'Run it for me' }).click()
  await steps.getByRole('link', { name: 'offset 0' }).waitFor()
  const stored = await fetch(
    `${cluster.broker('1').url}/v1/topics/greetings/partitions/0/records/0?consistency=leader`,
  )
  assert.equal(await stored.text(), 'hello')

  const kill = steps.getByRole('button', { name: /^Kill broker/ })
  const victim = (await kill.innerText()).slice(-1)
  await kill.click()
  await announced(`Broker ${victim} is down. Writes continue.`)
  await page.getByText(/Its partition had a new leader after [\d.]+ m?s/).waitFor()
  assert.match(cluster.lines.join(), new RegExp(`"event":"ended","id":"${victim}"`))
  const leader = await cell.innerText()
  assert.notEqual(leader, victim)
  assert.match((await cell.getAttribute('class')) ?? '', /moved/)
  await page.locator('.time-chart').getByText(`broker ${victim} down`).waitFor()
  const election = await page.getByRole('link', { name: 'greetings/0' }).getAttribute('href')
  assert.match(election ?? '', new RegExp(`^/console/topics/greetings/0#ballot=1\\.\\d+\\.${leader}$`))
  assert.deepEqual(await accessibilityFindings(page), [])

  await page
    .getByRole('table')
    .getByRole('button', { name: `Kill broker ${leader}` })
    .click()
  await announced('Writes have stopped. There is no majority.')
  await page.getByRole('link', { name: 'Partition 0: no leader' }).waitFor()
})
