import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import type { TestContext } from 'node:test'
import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core'
import { within } from '../../../support/eventually.ts'

const FULL_BROWSERS = ['chromium', 'chromium-browser', 'google-chrome']
/** The headless shell has the same engine without the browser around it, which would be built again for each page. */
const TEST_BROWSERS = ['chromium-headless-shell', ...FULL_BROWSERS]

/** Root may not use the sandbox, and the pages are our own. The browser must contact only this machine. */
const FLAGS = ['--no-sandbox', '--disable-background-networking', '--disable-component-update']
/** These save CPU time, and change neither the layout nor what a page may do. */
const LEAN_FLAGS = [
  // Without a graphics card, Chromium would emulate one.
  '--disable-gpu',
  '--disable-software-rasterizer',
  '--num-raster-threads=1',
  // Fewer processes start, and they exchange fewer messages.
  '--in-process-gpu',
  '--enable-features=NetworkServiceInProcess2',
  '--disable-site-isolation-trials',
  // A page closes before optimized code would pay off, and there is enough memory to collect garbage rarely.
  '--js-flags=--max-opt=1 --min-semi-space-size=32 --single-threaded-gc',
]

const findProgram = (names: readonly string[]): string | undefined =>
  names
    .flatMap((name) => (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, name)))
    .find((path) => existsSync(path))

/** Options for `test`. */
export const WITH_BROWSER = {
  skip: findProgram(TEST_BROWSERS) === undefined && 'Chromium is not installed.',
}

export const DESKTOP = { width: 1440, height: 900 }
export const PHONE = { width: 390, height: 844 }

function launch(names: readonly string[], args: string[]): Promise<Browser> {
  const executablePath = findProgram(names)
  assert.ok(
    executablePath !== undefined,
    `Chromium is not installed. On Debian: apt-get install ${names[0]}.`,
  )
  return chromium.launch({ executablePath, args })
}

/** A headless browser that otherwise works like a user's, for measurements and pictures. */
export function launchBrowser(): Promise<Browser> {
  return launch(FULL_BROWSERS, FLAGS)
}

/** Call this before starting brokers, so that the browser closes first. */
export async function startBrowser(t: TestContext): Promise<Browser> {
  const browser = await launch(TEST_BROWSERS, [...FLAGS, ...LEAN_FLAGS])
  t.after(() => browser.close())
  return browser
}

/** Collects exceptions, violations of the Content Security Policy, and requests to other hosts. */
export function collectFaults(page: Page): string[] {
  const faults: string[] = []
  page.on('pageerror', (error) => faults.push(String(error.stack)))
  page.on('console', (message) => {
    // Chromium also logs each failed request, which is normal while a broker is down.
    const isRequest = /^Failed to load resource|^WebSocket connection to/.test(message.text())
    if (message.type() === 'error' && !isRequest) faults.push(message.text())
  })
  page.on('request', (request) => {
    if (!/^(?:blob:)?https?:\/\/(?:127\.0\.0\.1|localhost):/.test(request.url()))
      faults.push(`Request to ${request.url()}`)
  })
  return faults
}

/** Opens a page with its own cookies and storage. It closes after the test, which fails if the page had a fault. */
export async function openPage(
  t: TestContext,
  browser: Browser,
  url: string,
  options: BrowserContextOptions = {},
): Promise<Page> {
  const page = await browser.newPage({
    viewport: DESKTOP,
    permissions: ['clipboard-read', 'clipboard-write'],
    ...options,
  })
  const faults = collectFaults(page)
  t.after(async () => {
    await page.close()
    assert.deepEqual(faults, [])
  })
  await page.goto(url)
  return page
}

/**
 * Waits until an expression is true in the page. Playwright's `waitForFunction` uses `eval` from its second try on, which the Content
 * Security Policy forbids, so it fails whenever it really has to wait.
 */
export function untilTrue(page: Page, expression: string): Promise<void> {
  return within(30_000, async () => assert.ok(await page.evaluate(expression), expression))
}

/** The findings of axe for WCAG 2.2 AA and its best practices, and those of `layoutFindings`. */
export async function accessibilityFindings(page: Page): Promise<string[]> {
  const findings = await axeFindings(page, { rules: { 'target-size': { enabled: true } } })
  return [...findings, ...(await layoutFindings(page))]
}

/** The findings on a dark phone, and then on a light desktop, which stays. */
export async function findingsInBothLooks(page: Page): Promise<string[]> {
  const findings: string[] = []
  for (const [viewport, colorScheme] of [
    [PHONE, 'dark'],
    [DESKTOP, 'light'],
  ] as const) {
    await page.setViewportSize(viewport)
    await page.emulateMedia({ colorScheme })
    findings.push(...(await accessibilityFindings(page)))
  }
  return findings
}

/** The findings of the only rules whose result depends on the theme. */
export function colorFindings(page: Page): Promise<string[]> {
  return axeFindings(page, { runOnly: ['color-contrast', 'link-in-text-block'] })
}

async function axeFindings(page: Page, options: object): Promise<string[]> {
  if (await page.evaluate<boolean>('typeof axe === "undefined"'))
    await page.evaluate(readFileSync(new URL(import.meta.resolve('axe-core/axe.min.js')), 'utf8'))
  return page.evaluate<string[]>(`(async () => {
    await Promise.allSettled(document.querySelector('dialog')?.getAnimations().map(({ finished }) => finished) ?? [])
    const { violations } = await axe.run({ preload: false, resultTypes: ['violations'], ...${JSON.stringify(options)} })
    return violations.flatMap(({ id, nodes }) => nodes.slice(0, 3).map((node) => id + ': ' + node.html.slice(0, 120) + ' ' + node.failureSummary))
  })()`)
}

/** Whether the page scrolls sideways. It waits two frames, because pictures follow a new width one frame late. */
export async function layoutFindings(page: Page): Promise<string[]> {
  const excess =
    await page.evaluate<number>(`new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))
    .then(() => document.documentElement.scrollWidth - document.documentElement.clientWidth)`)
  return excess > 0 ? [`The page is ${excess} px too wide.`] : []
}
