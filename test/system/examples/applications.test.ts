// The three applications of examples/, in Chromium.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test, type TestContext } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Page } from 'playwright-core'
import { createSynodClient } from 'synod-client'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { KEY_TEXT } from '../../../src/services/access/keys.ts'
import { BARE_ENV, MAIN } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { cleanUpAfter } from '../../support/runner/scope.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { bothPorts, launchTlsCluster } from '../../support/tls/tls-cluster.ts'
import { collectFaults, findingsInBothLooks, startBrowser, WITH_BROWSER } from '../browser/support/browser.ts'

const PATIENCE_MS = 90_000
const FEEDS = ['orders', 'messages', 'alerts']
/** The length of the fault, which outlasts all timeouts of the client and the brokers. */
const OFFLINE_MS = 60_000

type Scene = Awaited<ReturnType<typeof startScene>>

/** Copies the examples into a project that has the library of this build, so that no test writes into the checkout. */
function createProject(t: TestContext): string {
  const folder = tempDir(t)
  for (const name of ['common', 'feeds', 'mailer', 'answers'])
    cpSync(`examples/${name}`, join(folder, name), { recursive: true })
  const modules = join(folder, 'node_modules')
  mkdirSync(join(modules, 'synod-client'), { recursive: true })
  writeFileSync(join(modules, 'synod-client/package.json'), readFileSync('clients/typescript/package.json'))
  symlinkSync(resolve('dist/clients/typescript/src'), join(modules, 'synod-client/dist'))
  symlinkSync(resolve('.'), join(modules, 'synod'))
  for (const name of ['hono', '@hono', 'ws']) symlinkSync(resolve('node_modules', name), join(modules, name))
  return folder
}

async function startProgram(t: TestContext, args: string[], env: object) {
  const child = spawn(process.execPath, args, { env: { ...BARE_ENV, ...env } })
  const ended = once(child, 'close')
  const stop = async () => void (await (child.kill(), ended))
  cleanUpAfter(t, stop)
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += String(data)))
  const prints = (pattern: RegExp) => within(PATIENCE_MS, () => pattern.exec(output) ?? assert.fail(output))
  return { url: (await prints(/Open (\S+)\n/))[1]!, stdin: child.stdin, prints, stop }
}

/** Three brokers with TLS and API keys, and a browser. */
async function startScene(t: TestContext) {
  const browser = await startBrowser(t)
  const project = createProject(t)
  const flags: typeof bothPorts = (files) => [...bothPorts(files), '--allowed-origins', 'loopback']
  // This hook comes first, so that the brokers stop before their folder is removed.
  cleanUpAfter(t, () => cluster.stop())
  const cluster = await launchTlsCluster({ folder: tempDir(t), flags })
  const urls = cluster.brokers.map(({ url }) => url)
  const { caFile } = cluster.brokers[0]!.certificates
  const env: NodeJS.ProcessEnv = { ...BARE_ENV, SYNOD_URL: urls.join(), NODE_EXTRA_CA_CERTS: caFile }
  const synod = async (...words: string[]) =>
    (await promisify(execFile)(process.execPath, [MAIN, ...words], { env })).stdout.trim()
  const apiKey = (env['SYNOD_API_KEY'] = await synod('api-key', 'create', 'admin', '--grant', 'admin'))
  const [PORT] = await freePorts(1, '127.0.0.1', new Set())
  return {
    synod,
    admin: createSynodClient(urls, { apiKey, caFile, onWarning() {} }),
    /** Applies the application's synod.yaml, and starts its server with the API key that this creates. */
    async deploy(inner: TestContext, name: string) {
      const [SYNOD_API_KEY] = KEY_TEXT.exec(await synod('apply', '-f', join(project, name, 'synod.yaml')))!
      return startProgram(inner, [join(project, name, 'server.mjs')], { ...env, SYNOD_API_KEY, PORT })
    },
    /** A browser profile. Its tabs share their connections, and must not throw. */
    async profile(inner: TestContext) {
      const context = await browser.newContext({ ignoreHTTPSErrors: true })
      context.setDefaultTimeout(PATIENCE_MS)
      const faults: string[][] = []
      inner.after(async () => {
        await context.close()
        assert.deepEqual(faults.flat(), [])
      })
      const open = async (url: string) => {
        const page = await context.newPage()
        faults.push(collectFaults(page))
        await page.goto(url)
        return page
      }
      return { context, open }
    },
    async withoutBroker(index: number, run: () => Promise<void>) {
      const broker = cluster.brokers[index]!
      broker.process.kill('SIGKILL')
      await broker.process.ended
      await run()
      await broker.start(flags(broker.certificates))
    },
  }
}

const press = (page: Page, name: string) => page.getByRole('button', { name }).click()

async function surviveADay(t: TestContext, scene: Scene): Promise<void> {
  const { admin } = scene
  let server = await scene.deploy(t, 'feeds')
  const { context, open } = await scene.profile(t)
  const tabs: { user: string; page: Page }[] = []
  for (const user of ['ada', 'ada', 'ada', 'ada', 'bob', 'bob'])
    tabs.push({ user, page: await open(`${server.url}/?user=${user}`) })
  const allShow = (text: string) =>
    Promise.all(tabs.map(({ page }) => page.getByText(new RegExp(`^${text}`)).waitFor()))
  const store = (text: string) =>
    Promise.all(
      FEEDS.map((topic) =>
        admin.produce(
          topic,
          ['ada', 'bob', 'eve'].map((key) => ({ key, text: `${topic} ${text}` })),
        ),
      ),
    )
  /** Each feed of each tab must be exactly its user's records, from the first one to beyond a new one. */
  const check = async (text: string) => {
    await store(text)
    for (const topic of FEEDS) {
      await allShow(`${topic} ${text}`)
      for (const { user, page } of tabs) {
        const shown = await page.evaluate<number[]>(
          `[...${topic}.children].map((row) => row.value).reverse()`,
        )
        const path = `/v1/topics/${topic}/records?key=${user}&from=earliest&limit=${shown.length}&consistency=linearizable`
        const { records } = (await admin.get(path)) as { records: { offset: number }[] }
        assert.deepEqual(
          shown,
          records.map(({ offset }) => offset),
          `${topic} of ${user} ${text}`,
        )
      }
    }
  }
  await check('at the start')

  let failures = 0
  await context.route('**/token*', (route) => route.fulfill({ status: 500, body: `Failure ${++failures}` }))
  await server.stop()
  await scene.synod('api-key', 'revoke', 'feeds')
  await allShow('Reconnecting…')
  await store('without a token')
  await within(PATIENCE_MS, () => assert.ok(failures >= 3 * tabs.length))
  server = await scene.deploy(t, 'feeds')
  await context.unrouteAll()
  await check('with a new API key')

  await context.setOffline(true)
  await store('while offline')
  await Promise.all([allShow('Reconnecting…'), sleep(OFFLINE_MS)])
  await context.setOffline(false)
  await check('online again')

  for (const index of [0, 1, 2]) await scene.withoutBroker(index, () => check(`without broker ${index + 1}`))
  const { page } = tabs.at(-1)!
  await page.getByRole('textbox').fill('<b>hello</b>')
  await press(page, 'Send')
  await allShow('bob: <b>hello</b>')
  await allShow('Live')
  assert.deepEqual(await findingsInBothLooks(page), [])
}

async function sendMails(t: TestContext, scene: Scene): Promise<void> {
  const { url } = await scene.deploy(t, 'mailer')
  const page = await (await scene.profile(t)).open(url)
  await page.getByText('Live').waitFor()
  const rows = (list: string, hasText: string) => page.locator(`#${list} li`, { hasText })
  // The pause makes the order independent of the speed of this test.
  await scene.synod('group', 'pause', 'mails', 'mailer')
  await press(page, 'newsletters')
  await rows('waiting', 'reader20@').getByRole('button').click()
  await rows('finished', 'Cancelled').waitFor()
  for (const name of ['invoice', 'urgent', 'wrong address']) await press(page, name)
  await rows('waiting', '@').nth(31).waitFor()
  await scene.synod('group', 'resume', 'mails', 'mailer')
  await rows('finished', 'No such address').waitFor()
  assert.deepEqual(await findingsInBothLooks(page), [])
  await scene.withoutBroker(0, () => rows('finished', 'Sent').nth(30).waitFor())

  const options = { from: 'earliest', limit: 1_000 }
  const { records } = await scene.admin.readPage<{ state: string; note?: string }>('progress', options)
  const started = records.filter(({ value }) => value.state === 'sending').map(({ key }) => key)
  assert.ok(started.slice(0, 3).includes('0@0'), `The urgent mail waited: ${started.join()}`)
  assert.ok(started.slice(0, 12).includes('1@30'), `The small tenant waited: ${started.join()}`)
  assert.ok(!started.includes('1@19'), 'The cancelled mail ran.')
  assert.ok(records.some(({ value }) => value.note?.startsWith('429')))
  const sent = records.filter(({ value }) => value.state === 'sent').map(({ key }) => key)
  assert.deepEqual(sent, [...new Set(sent)])
}

async function streamAnswers(t: TestContext, scene: Scene): Promise<void> {
  const whole = /`([^`]+)`/.exec(readFileSync('examples/answers/model.mjs', 'utf8'))![1]!
  const { url } = await scene.deploy(t, 'answers')
  const { open } = await scene.profile(t)
  const [first, second] = [await open(url), await open(url)]
  const textWhen = async (page: Page, state: string) => {
    await page.locator('article small', { hasText: state }).waitFor()
    return (await page.locator('article p').textContent())!
  }
  const ask = async (question: string) => {
    await first.getByRole('textbox').fill(question)
    await press(first, 'Ask')
    await first.getByRole('heading', { name: question }).waitFor()
    await second.goto(first.url())
  }
  for (const page of [first, second]) await page.waitForLoadState('networkidle')
  await ask('May I stop you?')
  await press(second, 'Stop')
  const part = await textWhen(first, 'Stopped')
  assert.ok(whole.startsWith(part))
  assert.equal(await textWhen(second, 'Stopped'), part)

  await ask('May I reload?')
  await scene.withoutBroker(0, async () => {
    await first.reload()
    for (const page of [first, second]) assert.equal(await textWhen(page, 'Complete'), whole)
  })
  assert.deepEqual(await findingsInBothLooks(first), [])
}

test(
  'six tabs with three feeds each survive a replaced API key, a failing backend, a minute offline and killed brokers',
  WITH_BROWSER,
  async (t) => surviveADay(t, await startScene(t)),
)

test('the other applications, with TLS, access control and a killed broker', WITH_BROWSER, async (t) => {
  const scene = await startScene(t)
  await t.test('an answer survives a reload, and another tab can stop it', (t) => streamAnswers(t, scene))
  await t.test('urgent mails and small tenants go first, and a cancelled mail is not sent', (t) =>
    sendMails(t, scene),
  )
})

test('the starter runs an application on its own brokers, and kills one on request', async (t) => {
  const app = await startProgram(t, [join(createProject(t), 'common/start.mjs'), 'feeds'], { PORT: 0 })
  app.stdin.write('\n')
  await app.prints(/Killed broker 1/)
  const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"text":"hi"}' }
  assert.equal((await fetch(`${app.url}/messages`, post)).status, 200)
  await app.prints(/Broker 1 is back/)
  const brokers = (await (await fetch(`${app.url}/brokers`)).json()) as string[]
  await app.stop()
  for (const broker of brokers) await within(PATIENCE_MS, () => assert.rejects(fetch(broker)))
})
