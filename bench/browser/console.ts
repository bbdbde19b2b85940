import { execFileSync } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser, Page } from 'playwright-core'
import { collectFaults, DESKTOP, launchBrowser } from '../../test/system/browser/support/browser.ts'
import { createSampleData, flights, produceFlights } from '../../test/system/browser/support/sample-data.ts'
import type { DevCluster } from '../../test/support/dev-cluster.ts'
import { heapBytes } from './browser-heap.ts'
import { benchOptions } from '../support/options.ts'
import { cpuSeconds, pidsOf } from '../support/processes.ts'
import { withCluster } from '../support/run.ts'

/**
 * Measures the console in Chromium against three brokers: the time to the first picture, the bytes transferred, the
 * brokers' CPU for one open page, and long tasks during a flood of records.
 * `npm run bench -- console [--rate 5000 --seconds 10 --flood]`, where `--flood` skips everything else.
 * With `--minutes N`, it instead watches the heaps of each screen's page and worker, at 500 records per second unless `--rate` is given.
 */
const isSoak = process.argv.some((argument) => argument.startsWith('--minutes'))
const { counts, switches } = benchOptions({ rate: isSoak ? 500 : 5_000, seconds: 10, minutes: 1 }, ['flood'])
const { rate, seconds, minutes } = counts

const SCREENS = [
  { name: 'overview', path: '', picture: '.time-chart svg' },
  { name: 'partition', path: 'topics/flights/0', picture: '.labels text' },
  { name: 'records', path: 'topics/flights', picture: '[role=gridcell]' },
] as const
const [, , RECORDS] = SCREENS
type Screen = (typeof SCREENS)[number]

const LOADS = 5
const FLOODS = 5
const MODEST_RATE = 60
const SEND_EVERY_MS = isSoak ? 500 : 50
const HEAP_SAMPLES = 15
const FLIGHTS = flights()

await withCluster(async (cluster) => {
  const { url } = cluster.broker('1')
  await createSampleData(url)
  if (isSoak) return watchHeaps(url)
  if (!switches.flood)
    await withBrowser(async (browser) => {
      for (const screen of SCREENS) await measureLoad(browser, url, screen)
      await measureCpu(browser, cluster)
    })
  // A user's browser does not compete with the brokers, so it inherits the last CPU, and the others leave that one.
  const lastCpu = availableParallelism() - 1
  await produceFor(url, rate, seconds)
  pin([process.pid], `${lastCpu}`)
  await withBrowser(async (browser) => {
    pin([process.pid, ...pidsOf(cluster)], `0-${Math.max(0, lastCpu - 1)}`)
    await measureFloods(browser, url)
  })
})

async function withBrowser(run: (browser: Browser) => Promise<void>): Promise<void> {
  const browser = await launchBrowser()
  try {
    await run(browser)
  } finally {
    await browser.close()
  }
}

function pin(pids: readonly number[], cpus: string): void {
  for (const pid of pids) execFileSync('taskset', ['--all-tasks', '--pid', '--cpu-list', cpus, `${pid}`])
}

/** Opens a screen with an empty cache, and waits for its picture. */
async function open(browser: Browser, url: string, { path, picture }: Screen) {
  const page = await browser.newPage({ viewport: DESKTOP })
  const faults = collectFaults(page)
  page.on('close', () => faults.forEach((fault) => console.log(`fault in the page: ${fault}`)))
  const bytes = { files: 0, api: 0, socket: 0 }
  page.on('requestfinished', (request) => {
    const kind = request.url().includes('/console/') ? 'files' : 'api'
    request.sizes().then(
      (sizes) => (bytes[kind] += sizes.responseHeadersSize + sizes.responseBodySize),
      () => {},
    )
  })
  page.on('websocket', (socket) =>
    socket.on('framereceived', ({ payload }) => (bytes.socket += payload.length)),
  )
  await page.addInitScript(`globalThis.pictureMs = new Promise((resolve) => {
    const look = () => document.querySelector('${picture}') ? setTimeout(() => resolve(performance.now())) : requestAnimationFrame(look)
    look()
  })`)
  await page.goto(`${url}/console/${path}`)
  await page.waitForSelector(picture)
  return { page, bytes, pictureMs: await page.evaluate<number>('pictureMs') }
}

async function measureLoad(browser: Browser, url: string, screen: Screen): Promise<void> {
  const times: number[] = []
  let transferred = ''
  for (let load = 0; load < LOADS; load++) {
    const { page, bytes, pictureMs } = await open(browser, url, screen)
    times.push(Math.round(pictureMs))
    await sleep(1_000)
    transferred = `${kB(bytes.files)} of files for all screens, ${kB(bytes.api)} over HTTP, ${kB(bytes.socket)} on the socket`
    await page.close()
  }
  const median = times.toSorted((one, other) => one - other)[LOADS >> 1]
  console.log(
    `${screen.name}: first picture after ${median} ms (median of ${times.join(', ')}); ${transferred}`,
  )
}

/** Produces flights at a steady rate, and returns their number. */
async function produceFor(url: string, perSecond: number, forSeconds: number): Promise<number> {
  const startMs = performance.now()
  const total = perSecond * forSeconds
  const pending = new Set<Promise<unknown>>()
  for (let sent = 0; sent < total; await sleep(SEND_EVERY_MS)) {
    const due = Math.min(total, sent + 1_000, Math.floor(((performance.now() - startMs) / 1_000) * perSecond))
    if (due === sent) continue
    const batch = Array.from({ length: due - sent }, () => FLIGHTS[sent++ % FLIGHTS.length]!)
    const request = produceFlights(url, batch)
      .catch((error: unknown) => console.log(`A batch failed: ${String(error)}`))
      .finally(() => pending.delete(request))
    pending.add(request)
  }
  await Promise.all(pending)
  return total
}

async function measureCpu(browser: Browser, cluster: DevCluster): Promise<void> {
  const { url } = cluster.broker('1')
  const pids = pidsOf(cluster)
  // The first traffic also pays for compiling the brokers' code.
  await produceFor(url, 10 * MODEST_RATE, seconds)
  for (const screen of [undefined, ...SCREENS.flatMap((each) => [each, undefined])]) {
    const opened = screen && (await open(browser, url, screen))
    await produceFor(url, MODEST_RATE, 2)
    const before = pids.map((pid) => cpuSeconds([pid]))
    await produceFor(url, MODEST_RATE, 2 * seconds)
    const shares = pids.map((pid, index) =>
      (((cpuSeconds([pid]) - before[index]!) / (2 * seconds)) * 100).toFixed(1),
    )
    const what = screen === undefined ? 'no console' : `${screen.name} open at broker 1`
    console.log(
      `CPU of brokers 1, 2, 3 at ${MODEST_RATE} records/s, ${what}: ${shares.join(', ')} % of a core`,
    )
    await opened?.page.close()
  }
}

/** The numbers below the list. */
async function countsOf(page: Page): Promise<{ received: number; skipped: number }> {
  const text = (await page.locator('.records-progress p').innerText()).replaceAll(/(?<=\d),(?=\d)/g, '')
  return { received: parseInt(text), skipped: Number(/(\d+) skipped/.exec(text)?.[1] ?? 0) }
}

async function measureFloods(browser: Browser, url: string): Promise<void> {
  const { page, bytes } = await open(browser, url, RECORDS)
  await sleep(2_000)
  await page.evaluate(`globalThis.longTasks = []
    new PerformanceObserver((list) => longTasks.push(...list.getEntries().map(({ duration }) => duration))).observe({ type: 'longtask' })`)
  for (let flood = 0; flood < FLOODS; flood++) {
    const before = { ...(await countsOf(page)), bytes: bytes.socket, ms: performance.now() }
    const produced = await produceFor(url, rate, seconds)
    const tookSeconds = (performance.now() - before.ms) / 1_000
    await sleep(2_000)
    const { received, skipped } = await countsOf(page)
    const longTasks = await page.evaluate<number[]>('longTasks.splice(0)')
    console.log(
      `${produced} records in ${tookSeconds.toFixed(1)} s: ${received - before.received} received, ` +
        `${skipped - before.skipped} skipped, ${kB(bytes.socket - before.bytes)} on the socket; ` +
        `tasks over 50 ms: ${longTasks.join(', ') || 'none'}`,
    )
  }
  await traceFlood(browser, page, url)
}

/** A task also becomes long if its thread waits for a CPU. Only a trace tells the two apart. */
async function traceFlood(browser: Browser, page: Page, url: string): Promise<void> {
  await browser.startTracing(page, {
    categories: ['devtools.timeline', 'disabled-by-default-devtools.timeline'],
  })
  await produceFor(url, rate, seconds)
  const { traceEvents } = JSON.parse((await browser.stopTracing()).toString()) as {
    traceEvents: { name: string; tid: number; tdur?: number }[]
  }
  const pageThread = traceEvents.find(({ name }) => name === 'Layout')?.tid
  const cpuMs = traceEvents
    .filter(({ name, tid }) => name === 'RunTask' && tid === pageThread)
    .map(({ tdur = 0 }) => tdur / 1_000)
  const share = cpuMs.reduce((sum, ms) => sum + ms, 0) / (seconds * 1_000)
  console.log(
    `The page's thread used ${(share * 100).toFixed(1)} % of a core, and at most ${Math.max(...cpuMs).toFixed(0)} ms of CPU in one task.`,
  )
}

/** Each screen has its own browser, so that its page and its worker are the only ones there. */
async function watchHeaps(url: string): Promise<void> {
  const browsers = await Promise.all(SCREENS.map(launchBrowser))
  try {
    const opened = await Promise.all(SCREENS.map((screen, index) => open(browsers[index]!, url, screen)))
    const stepSeconds = (minutes * 60) / HEAP_SAMPLES
    console.log(`Heaps of page + worker after garbage collection, at ${rate} records/s:`)
    let produced = 0
    for (let sample = 1; sample <= HEAP_SAMPLES; sample++) {
      produced += await produceFor(url, rate, stepSeconds)
      const heaps: string[] = []
      for (const [index, browser] of browsers.entries())
        heaps.push(
          `${SCREENS[index]?.name} ${kB(await heapBytes(browser, 'page'))} + ${kB(await heapBytes(browser, 'worker'))}`,
        )
      const { received, skipped } = await countsOf(opened[SCREENS.indexOf(RECORDS)]!.page)
      const minute = ((sample * stepSeconds) / 60).toFixed(1).padStart(5)
      console.log(
        `${minute} min: ${heaps.join(', ')}; ${produced} produced, ${received} received, ${skipped} skipped`,
      )
    }
  } finally {
    await Promise.all(browsers.map((browser) => browser.close()))
  }
}

function kB(bytes: number): string {
  return `${Math.round(bytes / 1_000).toLocaleString('en')} kB`
}
