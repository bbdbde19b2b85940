/** A conformance script (clients/CONFORMANCE.md) that runs the TypeScript client's cases in a page. The argument: the brokers' URLs. */
import { createInterface } from 'node:readline'
import { launchBrowser } from '../../../system/browser/support/browser.ts'
import { servePage } from './page-server.ts'

const CASES = `(async (urls) => {
  const at = '/clients/typescript/conformance/'
  const { ask, report } = await import(at + 'talk.js')
  const { recordCases } = await import(at + 'records.js')
  const { binaryKeys } = await import(at + 'binary-keys.js')
  const { breakCases } = await import(at + 'breaks.js')
  const { ends } = await import(at + 'ends.js')
  const { errorCases } = await import(at + 'errors.js')
  const { pipelineCases } = await import(at + 'pipeline.js')
  for (const [name, run] of recordCases({ urls })) await report(name, run)
  await report('binary-keys', () => binaryKeys(urls))
  await report('ends', () => ends(urls))
  for (const [name, run] of breakCases({ urls })) await report(name, run)
  await ask({ event: 'start-all' })
  for (const [name, run] of errorCases({ urls })) await report(name, run)
  for (const [name, run] of pipelineCases({ urls })) await report(name, run)
})`

const urls = (process.argv[2] ?? '').split(',')
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]()
const server = await servePage()
const browser = await launchBrowser()
const page = await browser.newPage()
page.on('pageerror', (error) => console.error(error))
await page.exposeFunction('tell', async (line: string) => {
  process.stdout.write(`${line}\n`)
  if (!('event' in (JSON.parse(line) as object))) return ''
  return String((await answers.next()).value)
})
await page.goto(server.url)
await page.evaluate(`${CASES}(${JSON.stringify(urls)})`)
await browser.close()
server.close()
process.stdin.destroy()
