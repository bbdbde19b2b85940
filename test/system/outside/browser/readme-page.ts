import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser } from 'playwright-core'
import { launchDev } from '../../../support/dev-cluster.ts'

/** The README's live page, saved as a file and opened in two tabs before its topic exists. */
export async function tryReadmePage(browser: Browser): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'synod-outside-'))
  const cluster = await launchDev({ folder: join(folder, 'data') })
  const tabs = [await browser.newPage(), await browser.newPage()]
  try {
    const html = /^```html\n([^]*?)^```$/m.exec(readFileSync('README.md', 'utf8'))![1]!
    const file = join(folder, 'live.html')
    writeFileSync(file, html.replaceAll(':8080', `:${new URL(cluster.broker('1').url).port}`))
    for (const tab of tabs) await tab.goto(pathToFileURL(file).href)
    for (const [index, sender] of tabs.entries()) {
      await sender.evaluate(
        `document.querySelector('input').value = 'tab ${index}'; document.forms[0].requestSubmit()`,
      )
      for (const tab of tabs) await tab.waitForFunction(`document.body.innerText.includes('tab ${index}')`)
    }
    return 'each of two tabs shows what the other sent'
  } finally {
    for (const tab of tabs) await tab.close()
    await cluster.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}
