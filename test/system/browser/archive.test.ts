import assert from 'node:assert/strict'
import { renameSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'

import { startLocalBroker } from '../../support/local-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { findingsInBothLooks, openPage, startBrowser, WITH_BROWSER } from './support/browser.ts'
import { ask, flights, produceFlights } from './support/sample-data.ts'

test('a topic with an archive shows its files, a query and an outage', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const target = join(tempDir(t), 'archive')
  const { publicUrl: url } = await startLocalBroker(t, { 'archive.target': target })
  const page = await openPage(t, browser, `${url}/console/topics`)
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click()
  await press('Create topic')
  await page.getByRole('dialog').getByLabel('Name').fill('flights')
  await press('move to the archive')
  await press('Create')
  await page.getByRole('link', { name: 'Archive', exact: true }).click()
  await page.getByText('No files yet').waitFor()

  await ask(url, 'PATCH /v1/topics/flights', { config: { archiveWithinMs: 1_000 } })
  await produceFlights(url, flights().slice(0, 20))
  await page.getByText(/on disk and .* archived/).waitFor()
  const name = await page.getByRole('cell', { name: '.parquet' }).innerText()
  await press('Copy')
  const query = String(await page.evaluate('navigator.clipboard.readText()'))
  assert.ok(query.includes('read_parquet') && query.includes(`/partition=0/${name}'`), query)

  renameSync(target, `${target}-unmounted`)
  await produceFlights(url, flights().slice(20, 40))
  await page.getByRole('alert').getByText('is not the archive of this cluster').waitFor()
  assert.deepEqual(await findingsInBothLooks(page), [])
})
