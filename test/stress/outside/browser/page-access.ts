import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runInNewContext } from 'node:vm'
import type { Browser } from 'playwright-core'
import { bearer } from '../../../system/access/secured-cluster.ts'
import { launchDev, type DevCluster } from '../../../support/dev-cluster.ts'
import { eventually } from '../../../support/eventually.ts'
import { upTo } from '../../../support/lists.ts'
import { call, json } from '../../../system/api.ts'
import { untilTrue } from '../../../system/browser/support/browser.ts'

/** Instead of the document's ten minutes, so that several tokens expire during the check. */
const TOKEN_MS = 5_000
const RECORD_COUNT = 30
const PATIENCE = { timeoutMs: 30_000 }

/** Tries each way in which a page could make the browser send the cookie, and returns whether it was let in. */
const USE_COOKIE = `(async (url) => {
  const topic = url + '/v1/topics/inbox.ada'
  const opens = (connection) => new Promise((resolve) => {
    connection.onopen = connection.onerror = ({ type }) => { connection.close(); resolve(type === 'open') }
  })
  // The browser sends this request, but Cross-Origin-Resource-Policy makes it fail afterwards at other origins.
  await fetch(url + '/v1/topics/feedback/records', { method: 'POST', mode: 'no-cors', credentials: 'include', body: 'by cookie' }).catch(() => {})
  return [
    await fetch(topic, { credentials: 'include' }).then(({ ok }) => ok, () => false),
    await opens(new EventSource(topic + '/events', { withCredentials: true })),
    await opens(new WebSocket(topic.replace('http', 'ws') + '/subscribe')),
  ]
})`

type AsAdmin = (line: string, body?: object) => Promise<Record<string, unknown>>

interface Scene {
  readonly browser: Browser
  readonly cluster: DevCluster
  readonly asAdmin: AsAdmin
  readonly shop: { readonly id: string; readonly secret: string }
  readonly shopUrl: string
}

/** The JavaScript block of docs/guides/browsers.md that contains this text. */
function snippet(text: string): string {
  const blocks = readFileSync('docs/guides/browsers.md', 'utf8').matchAll(/^```js\n([^]*?)^```$/gm)
  return Array.from(blocks, ([, code]) => code!).find((code) => code.includes(text))!
}

/** Runs the code of docs/guides/browsers.md against a cluster with keys. */
export async function tryAccessFromPages(browser: Browser): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'synod-outside-'))
  const cluster = await launchDev({ folder })
  const server = createServer().listen(0, '127.0.0.1')
  try {
    await once(server, 'listening')
    const { url } = cluster.broker('1')
    const { body: admin } = await call(url, '/v1/api-keys', json('POST', { name: 'ops', grants: ['admin'] }))
    const asAdmin: AsAdmin = async (line, body) => {
      const [method = '', path = ''] = line.split(' ')
      const headers = { ...bearer(String(admin['secret'])), 'idempotency-key': crypto.randomUUID() }
      const init = { method, headers, ...(body && { body: Buffer.from(JSON.stringify(body)) }) }
      return eventually(async () => {
        const answer = await call(url, path, init)
        assert.ok(answer.status < 300, JSON.stringify(answer.body))
        return answer.body
      }, PATIENCE)
    }
    for (const topic of ['inbox.ada', 'feedback']) await asAdmin(`PUT /v1/topics/${topic}`, { partitions: 1 })
    const spec = { name: 'shop', grants: ['read:inbox.*', 'produce:feedback'] }
    const shop = (await asAdmin('POST /v1/api-keys', spec)) as unknown as Scene['shop']
    const code = `${snippet('function createToken').replace('600_000', String(TOKEN_MS))}; createToken`
    const createToken = runInNewContext(code, { fetch, synod: url, key: shop.secret }) as (
      user: string,
    ) => Promise<string>
    server.on('request', (request, response) => {
      if (/^\/src\/[\w/-]+\.js$/.test(request.url!))
        return void response
          .setHeader('content-type', 'text/javascript')
          .end(readFileSync(`dist/clients/typescript${request.url}`))
      if (request.url !== '/synod-token')
        return void response.setHeader('content-type', 'text/html').end('<title>Shop</title>')
      createToken('ada').then(
        (token) => response.end(token),
        () => response.writeHead(503).end(),
      )
    })
    const shopUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
    const scene = { browser, cluster, asAdmin, shop, shopUrl }
    return `${await tryLogin(scene)}; ${await tryTokens(scene)}`
  } finally {
    server.close().closeAllConnections()
    await cluster.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}

async function tryLogin({ browser, cluster, asAdmin, shop, shopUrl }: Scene): Promise<string> {
  const url = cluster.broker('1').url.replace('localhost', '127.0.0.1')
  const page = await browser.newPage()
  const useCookieFrom = async (pageUrl: string) => {
    await page.goto(pageUrl)
    return page.evaluate(`${USE_COOKIE}('${url}')`)
  }
  await page.goto(url)
  const logIn = `(async (key) => { ${snippet('/v1/login')}; return [name, document.cookie] })('${shop.secret}')`
  assert.deepEqual(await page.evaluate(logIn), ['shop', ''])
  // Both origins are allowed. The first is the same site as the broker, so the browser does send the cookie.
  assert.deepEqual(await useCookieFrom(shopUrl), [false, false, false])
  assert.deepEqual(await useCookieFrom(shopUrl.replace('127.0.0.1', 'localhost')), [false, false, false])
  const stored = async () =>
    ((await asAdmin('GET /v1/topics/feedback/records?consistency=linearizable'))['records'] as unknown[])
      .length
  assert.equal(await stored(), 0)
  assert.deepEqual(await useCookieFrom(url), [true, true, true])
  assert.equal(await stored(), 1)
  await page.evaluate(`fetch('/v1/logout', { method: 'POST' }).then(() => {})`)
  assert.deepEqual(await useCookieFrom(url), [false, false, false])
  await page.close()
  return 'the cookie worked on the broker’s page until the logout, and never on a sister port or another site'
}

async function tryTokens({ browser, cluster, asAdmin, shop, shopUrl }: Scene): Promise<string> {
  const page = await browser.newPage()
  await page.goto(shopUrl)
  const run = (broker: string, name: string, code: string) =>
    page.evaluate(`(async (synod, show) => { ${snippet('const getToken')}; ${code} })(
      '${cluster.broker(broker).url}', (globalThis.${name} = [], ({ value }) => ${name}.push(value.n)))`)
  await run(
    '1',
    'bySession',
    `globalThis.renewals = -1
    class WebSocket extends globalThis.WebSocket {
      constructor(url) {
        super(url)
        this.addEventListener('message', ({ data }) => (renewals += JSON.parse(data).type === 'authenticated'))
        this.addEventListener('close', ({ code }) => (globalThis.closeCode ??= code))
      }
    }
    ${snippet('new WebSocket')}; follow('inbox.ada')`,
  )
  await run('2', 'byEvents', `${snippet('new EventSource')}; listen('inbox.ada')`)
  const library = snippet('createSynodClient').replace(
    /import (.*) from .*/,
    "const $1 = await import('/src/client.js')",
  )
  await run('2', 'byLibrary', `void (async () => { ${library} })()`)
  assert.match(JSON.stringify(await asAdmin('GET /v1/topics/feedback/records')), /I like it/)
  for (const n of upTo(RECORD_COUNT)) {
    await asAdmin('POST /v1/topics/inbox.ada/records', { n })
    if (n === 10) await untilTrue(page, 'renewals >= 3')
    if (n === 20) cluster.kill('2')
  }
  const seen = () => page.evaluate<unknown>('[bySession, byEvents, byLibrary]')
  const all = [upTo(RECORD_COUNT), upTo(RECORD_COUNT), upTo(RECORD_COUNT)]
  await eventually(async () => assert.deepEqual(await seen(), all), PATIENCE)
  await asAdmin(`DELETE /v1/api-keys/${shop.id}`)
  await asAdmin('POST /v1/topics/inbox.ada/records', { n: 'too late' })
  await untilTrue(page, 'globalThis.closeCode === 4501')
  await untilTrue(page, 'document.body.className === "offline"')
  assert.deepEqual(await seen(), all)
  await page.close()
  return `the library, a session and an EventSource each showed ${RECORD_COUNT} records once, across expiring tokens and a killed broker, until the key was revoked`
}
