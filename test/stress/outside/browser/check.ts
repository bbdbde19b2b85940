import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { ChaosCluster } from '../../chaos/chaos-cluster.ts'
import { CASES } from '../../../clients/runner/cases.ts'
import { ConformanceCluster } from '../../../clients/runner/conformance-cluster.ts'
import { runScript } from '../../../clients/runner/run-script.ts'
import { PAGES_MAY_CALL, withCluster } from '../cluster.ts'
import { readEventsOverAKill } from '../events-scene.ts'
import { launchBrowser } from '../../../system/browser/support/browser.ts'
import { installChromium, type CheckOutcome } from '../prepare.ts'
import { tryInConsole } from './console.ts'
import { lookAtDocs } from './docs.ts'
import { servePage } from './page-server.ts'
import { tryAccessFromPages } from './page-access.ts'
import { openEvents } from './page-events.ts'
import { shareAmongPages } from './page-group.ts'
import { speakFromPage } from './page-calls.ts'

const SCRIPT = fileURLToPath(new URL('./client-script.js', import.meta.url))
const NOT_IN_PAGE = [
  'hard-json',
  'keys',
  'traces',
  'schedules',
  'generated',
  'table',
  'wrong-port',
  'broken-stream',
  'large-frame',
  'lost-response',
]
const SILENCE_MS = 180_000

/** Chromium: its EventSource, WebSocket and fetch in a page of another origin, the TypeScript client there, and `/docs`. */
export async function checkWithBrowser(): Promise<CheckOutcome> {
  installChromium()
  const browser = await launchBrowser()
  const server = await servePage()
  const sentences: string[] = []
  const look = async (what: string, use: (cluster: ChaosCluster) => Promise<string>): Promise<void> => {
    const sentence = `${what}: ${await withCluster(use)}`
    console.log(sentence)
    sentences.push(sentence)
  }
  try {
    await look('EventSource', (cluster) =>
      readEventsOverAKill(cluster, (url) => openEvents(browser, server.url, url)),
    )
    await look('fetch and WebSocket', (cluster) => speakFromPage(browser, server.url, cluster))
    await look('a consumer group', (cluster) => shareAmongPages(browser, server.url, cluster.urls))
    await look('the console', (cluster) => tryInConsole(browser, cluster.urls[0]!))
    await look('/docs', (cluster) => lookAtDocs(browser, cluster.urls[0]!))
    sentences.push(`docs/guides/browsers.md: ${await tryAccessFromPages(browser)}`)
    sentences.push(`TypeScript client: ${await runClient()}`)
  } finally {
    await browser.close()
    server.close()
  }
  return { kind: 'passed', sentence: sentences.join('; ') }
}

/** Runs the conformance cases in a page of a separate Chromium process. */
async function runClient(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'synod-outside-'))
  const cluster = await ConformanceCluster.start(folder, PAGES_MAY_CALL)
  try {
    const { cases, faults } = await runScript({
      command: [process.execPath, SCRIPT, cluster.urls.join(',')],
      deeds: cluster,
      cases: CASES.filter((name) => !NOT_IN_PAGE.includes(name)),
      silenceMs: SILENCE_MS,
      onCase: ({ name, isPassed, detail }) =>
        console.log(`  ${name}: ${isPassed ? 'passed' : `FAILED, ${detail}`}`),
    })
    assert.deepEqual(faults, [])
    assert.deepEqual(
      cases.filter(({ isPassed }) => !isPassed),
      [],
    )
    return `${cases.length} of ${cases.length} cases passed`
  } finally {
    await cluster.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}
