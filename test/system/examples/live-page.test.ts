import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { tempDir } from '../../support/temp-dir.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import { startBrowser, WITH_BROWSER } from '../browser/support/browser.ts'

test(
  'examples/live.html, opened from a file before its topic exists, shows each tab what the other sent',
  WITH_BROWSER,
  async (t) => {
    const browser = await startBrowser(t)
    const { port } = new URL((await startLocalDev(t)).broker('1').url)
    const file = join(tempDir(t), 'live.html')
    writeFileSync(file, readFileSync('examples/live.html', 'utf8').replaceAll(':8080', `:${port}`))
    const tabs = [await browser.newPage(), await browser.newPage()]
    for (const tab of tabs) await tab.goto(pathToFileURL(file).href)
    for (const [index, sender] of tabs.entries()) {
      await sender.getByRole('textbox').fill(`tab ${index}`)
      await sender.getByRole('button').click()
      for (const tab of tabs) await tab.locator('#log', { hasText: `tab ${index}` }).waitFor()
    }
  },
)
