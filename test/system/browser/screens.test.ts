import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startDev } from '../../support/dev-cluster.ts'
import {
  accessibilityFindings,
  colorFindings,
  DESKTOP,
  layoutFindings,
  openPage,
  PHONE,
  startBrowser,
  WITH_BROWSER,
} from './support/browser.ts'
import { createSampleData } from './support/sample-data.ts'

/** Each screen, and an element that appears only with its data. */
const SCREENS = {
  '': '.leader-cells',
  topics: '.leader-cells',
  'topics/flights#at=0:3': 'text=ballot',
  'topics/flights#tab=partitions': '.row-link',
  'topics/flights#tab=groups': '.row-link',
  'topics/flights#tab=settings': '.topic-settings',
  'topics/flights/0': '.labels text',
  groups: '.row-link',
  'groups/flights/delays': '.group-partitions',
  brokers: '.row-link',
  'brokers/2': '.figures',
  access: '.empty',
  'learn/3': '.labels text',
}
/** A theme changes only colours, so the second look at each width checks only those. */
const LOOKS = [
  [DESKTOP, 'light', accessibilityFindings],
  [DESKTOP, 'dark', colorFindings],
  [PHONE, 'dark', accessibilityFindings],
  [PHONE, 'light', colorFindings],
] as const
/** The width of a desktop at 400 % zoom. */
const ZOOMED = { width: 320, height: 256 }

test('every screen', WITH_BROWSER, async (t) => {
  const browser = await startBrowser(t)
  const { url } = (await startDev(t)).broker('1')
  await createSampleData(url)
  const page = await openPage(t, browser, url)

  await t.test('the broker’s address leads to the console', () => assert.equal(page.url(), `${url}/console/`))

  for (const [path, selector] of Object.entries(SCREENS))
    await t.test(`/console/${path} is accessible in both themes, on a desktop and on a phone`, async () => {
      await page.goto(`${url}/console/${path}`)
      for (const [viewport, colorScheme, findings] of LOOKS) {
        await page.setViewportSize(viewport)
        await page.emulateMedia({ colorScheme })
        await page.locator(`main >> ${selector}`).first().waitFor({ state: 'attached' })
        assert.deepEqual(await findings(page), [], `${viewport.width} px, ${colorScheme}`)
      }
      await page.setViewportSize(ZOOMED)
      assert.deepEqual(await layoutFindings(page), [], '400 %')
    })

  await t.test('the keyboard reaches a topic, a record and the theme', async () => {
    await page.setViewportSize(DESKTOP)
    await page.keyboard.type('gt')
    await page.locator('.row-link').first().waitFor()
    await page.keyboard.type('jjk')
    const first = await page.locator('.row-link').first().innerText()
    await page.keyboard.press('Enter')
    await page.waitForURL(`${url}/console/topics/${first}`)

    await page.keyboard.press('/')
    await page.getByRole('combobox', { name: 'Search' }).fill('quak')
    await page.getByRole('option', { name: 'quakes Topic' }).waitFor()
    assert.deepEqual(await accessibilityFindings(page), [])
    await page.getByRole('combobox', { name: 'Search' }).fill('greetings/0/0')
    await page.keyboard.press('Enter')
    await page.getByRole('complementary', { name: 'Record' }).getByText('hello').waitFor()

    await page.keyboard.press('t')
    await page.reload()
    await page.locator('html[data-theme=dark] header.top').waitFor()
  })

  await t.test('one switch turns the single keys off', async () => {
    await page.getByRole('button', { name: 'Keyboard shortcuts' }).click()
    assert.deepEqual(await accessibilityFindings(page), [])
    await page.getByLabel('Use these shortcuts').uncheck()
    await page.keyboard.press('Escape')
    await page.getByRole('dialog').waitFor({ state: 'detached' })
    await page.keyboard.press('t')
    assert.equal(await page.locator('html').getAttribute('data-theme'), 'dark')
  })
})
