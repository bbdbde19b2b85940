import assert from 'node:assert/strict'
import type { Browser } from 'playwright-core'
import { eventually } from '../../../support/eventually.ts'
import { call, produce } from '../../../system/api.ts'

const LINE_SHOWN = `[...document.querySelectorAll('pre')].at(-1).innerText`

/** Runs the snippet from a broker's home page in the browser console. The page's security policy must allow it. */
export async function tryInConsole(browser: Browser, url: string): Promise<string> {
  assert.equal((await call(url, '/v1/topics/greetings', { method: 'PUT' })).status, 201)
  assert.equal((await produce(url, 'greetings', 'hello')).status, 201)
  const page = await browser.newPage()
  const said: string[] = []
  page.on('console', (message) => said.push(message.text()))
  try {
    await page.goto(`${url}/docs`)
    const line = await page.evaluate<string>(LINE_SHOWN)
    await page.evaluate(`void (${line})`)
    await eventually(() => assert.match(said.join('\n'), /^\{"topic":"greetings",.*"text":"hello"/))
    return 'a record sent with the snippet on the home page'
  } finally {
    await page.close()
  }
}
