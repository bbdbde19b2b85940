// For looking at the console. Build first.
//   npm run generate -- screenshots --serve                   a cluster with sample data and traffic, until Ctrl-C
//   npm run generate -- screenshots [--out FOLDER] [--only light|dark|phone] URL …
// The second form saves a picture of each page in each look, and prints its faults and accessibility findings.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { launchDev } from '../../support/dev-cluster.ts'
import { accessibilityFindings, collectFaults, DESKTOP, launchBrowser, PHONE } from './support/browser.ts'
import { createSampleData, flights, produceFlights } from './support/sample-data.ts'

const LOOKS = [
  { name: 'light', colorScheme: 'light', viewport: DESKTOP },
  { name: 'dark', colorScheme: 'dark', viewport: DESKTOP },
  { name: 'phone', colorScheme: 'light', viewport: PHONE },
] as const
/** Lets live data arrive. */
const SETTLE_MS = 2_000

const { values: options, positionals: urls } = parseArgs({
  options: {
    serve: { type: 'boolean' },
    out: { type: 'string', default: 'dist/screenshots' },
    only: { type: 'string' },
  },
  allowPositionals: true,
})
await (options.serve === true ? serve() : photograph())

async function serve(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'synod-sample-'))
  const cluster = await launchDev({ folder })
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort())
  try {
    await createSampleData(cluster.broker('1').url)
    for (const { id, url, pid } of cluster.brokers()) console.log(`broker ${id}  ${url}/console/  pid ${pid}`)
    const all = flights()
    for (let step = 0; !stop.signal.aborted; step++) {
      const first = (step * 20) % all.length
      const count = Math.round(13 + 5 * Math.sin(step / 100) + Math.random() * 2)
      // A killed broker loses a few sample records, which does not matter.
      const running = cluster.brokers()
      await produceFlights(running[step % running.length]?.url ?? '', all.slice(first, first + count)).catch(
        () => {},
      )
      await sleep(250)
    }
  } finally {
    await cluster.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}

async function photograph(): Promise<void> {
  mkdirSync(options.out, { recursive: true })
  const browser = await launchBrowser()
  for (const url of urls) {
    const page = await browser.newPage({ viewport: DESKTOP })
    const faults = collectFaults(page)
    await page.goto(url)
    await sleep(SETTLE_MS)
    const screen = url.split('/').slice(3).join(' ').trim().replaceAll(/\W+/g, '-')
    for (const { name, colorScheme, viewport } of LOOKS.filter(
      (look) => (options.only ?? look.name) === look.name,
    )) {
      await page.emulateMedia({ colorScheme })
      await page.setViewportSize(viewport)
      const path = join(options.out, `${screen}-${name}.png`)
      await page.screenshot({ path, fullPage: true })
      console.log([path, ...faults.splice(0), ...(await accessibilityFindings(page))].join('\n  '))
    }
    await page.close()
  }
  await browser.close()
}
