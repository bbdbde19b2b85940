import assert from 'node:assert/strict'
import { get, type IncomingMessage } from 'node:http'
import { json } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import type { Served } from '../../../src/api/http/docs/served.ts'
import { openPorts } from './support/test-ports.ts'
import { openGateway } from './support/open-gateway.ts'

async function withMembers(t: TestContext, ...urls: string[]) {
  const ports = await openPorts(t)
  const [first] = ports.cluster.brokers()
  assert.ok(first)
  ports.cluster.brokers = () =>
    urls.map((publicUrl, index) => ({ ...first, id: (index + 1) as typeof first.id, publicUrl }))
  return ports
}

function servedIn(page: string): Served {
  const [, text = ''] = /data-served="([^"]*)"/.exec(page) ?? []
  return JSON.parse(
    text.replaceAll(/&#(\d+);/g, (_, code: string) => String.fromCharCode(Number(code))),
  ) as Served
}

/** Where the links of a page lead, if a browser has loaded it from `path`. */
function linksIn(page: string, path: string): string[] {
  return Array.from(
    page.matchAll(/ (?:href|src)="([^"]*)"/g),
    ([, link]) => new URL(link!, `http://host${path}`).pathname,
  )
}

test('every screen’s path gets the page, which browsers revalidate', async (t) => {
  const { call } = await openGateway(t)
  const page = await call('GET', '/console/')
  assert.equal(page.headers.get('content-type'), 'text/html; charset=utf-8')
  assert.equal(page.headers.get('cache-control'), 'no-cache')
  for (const path of ['topics', 'topics/orders.js', 'topics/a/2', 'groups/a/b/', '..%2F..%2Fmain.js']) {
    const { text } = await call('GET', `/console/${path}`)
    assert.deepEqual(linksIn(text, `/prefix/console/${path}`), linksIn(page.text, '/prefix/console/'), path)
  }
  for (const link of linksIn(page.text, '/prefix/console/')) assert.match(link, /^\/prefix\/(?:console|docs)/)
  const headers = { 'If-None-Match': page.headers.get('etag') ?? '' }
  assert.equal((await call('GET', '/console/topics', { headers })).status, 304)
  assert.equal((await call('GET', '/console')).headers.get('location'), './console/')
})

test('the page’s files are small, immutable, and compressed for clients that accept it', async (t) => {
  const { call, refused, url } = await openGateway(t)
  const paths = (await call('GET', '/console/')).text.match(/\/console\/[\w-]+\.\w+/g) ?? []
  assert.ok(paths.length >= 4)
  let sentBytes = 0
  for (const path of paths) {
    const { status, headers, bytes } = await call('GET', path)
    assert.deepEqual([status, headers.get('content-encoding')], [200, 'gzip'], path)
    sentBytes += Number(headers.get('content-length'))
    // The worker's response has a policy that lists the brokers.
    assert.match(headers.get('cache-control') ?? '', path.includes('/worker-') ? /no-cache/ : /immutable/)
    const plain = await new Promise((resolve) =>
      get(url + path, { headers: { 'accept-encoding': 'gzip ;q=0 , br' } }, (answer) =>
        resolve(answer.resume().headers['content-length']),
      ),
    )
    assert.equal(plain, String(bytes.length))
  }
  assert.ok(sentBytes < 100_000, `The first page loads ${sentBytes} bytes.`)
  await refused('not-found', 'GET', '/console/main-OLDHASH.js')
  await refused('method-not-allowed', 'POST', '/console/topics')
})

test('the page may connect to the members, and an odd URL changes neither its policy nor its markup', async (t) => {
  const odd = 'https://a;script-src/"><b>$&'
  const { call } = await openGateway(
    t,
    {},
    await withMembers(t, 'https://one.example', 'https://two.example:8443', odd),
  )
  const { headers, text } = await call('GET', '/console/')
  const policy = headers.get('content-security-policy')?.split('; ')
  const members = 'https://one.example https://two.example:8443 wss://one.example wss://two.example:8443'
  assert.ok(policy?.includes(`connect-src 'self' ${members}`), String(policy))
  assert.equal(servedIn(text).brokers[2]?.url, odd)
  assert.ok(!text.includes('<b>'))
})

test('a broker accepts requests from the pages of other members', async (t) => {
  const { call, refused } = await openGateway(
    t,
    {},
    await withMembers(t, 'https://one.example', 'https://two.example:8443'),
  )
  const answer = await call('GET', '/v1/topics', { headers: { Origin: 'https://two.example:8443' } })
  assert.equal(answer.headers.get('access-control-allow-origin'), 'https://two.example:8443')
  for (const Origin of ['https://two.example', 'http://two.example:8443'])
    await refused('origin-not-allowed', 'GET', '/v1/topics', { headers: { Origin } })
})

test('with console: read-only, only the cluster’s own pages cannot make changes', async (t) => {
  const options = { console: 'read-only', allowedOrigins: ['https://app.example'] } as const
  const { call, refused, url } = await openGateway(
    t,
    options,
    await withMembers(t, 'https://one.example', 'https://two.example'),
  )
  assert.equal(servedIn((await call('GET', '/console/')).text).mode, 'read-only')
  for (const Origin of [url, 'https://two.example']) {
    const { detail } = await refused('origin-not-allowed', 'PUT', '/v1/topics/a', { headers: { Origin } })
    assert.match(detail, /read-only/)
    assert.equal((await call('GET', '/v1/topics', { headers: { Origin } })).status, 200)
  }
  assert.equal((await call('POST', '/v1/logout', { headers: { Origin: url } })).status, 204)
  assert.equal((await call('PUT', '/v1/topics/a')).status, 201)
  assert.equal(
    (await call('PUT', '/v1/topics/b', { headers: { Origin: 'https://app.example' } })).status,
    201,
  )
})

test('with console: off, the broker says how to turn it on', async (t) => {
  const { refused } = await openGateway(t, { console: 'off' })
  for (const path of ['/console/', '/console/topics', '/console/index.html'])
    assert.match((await refused('not-found', 'GET', path)).hint, /--console on/)
})

test('with console: off, no public page or file names the other members', async (t) => {
  const ports = await withMembers(t, 'https://one.example', 'https://two.example')
  const { call } = await openGateway(t, { console: 'off' }, ports)
  for (const path of ['/', '/docs/api', '/docs/search.json']) {
    const { status, headers, text } = await call('GET', path, { headers: { Accept: 'text/html' } })
    assert.equal(status, 200)
    assert.doesNotMatch(`${headers.get('content-security-policy')} ${text}`, /two\.example/, path)
  }
})

test('a hint has the path of the public URL, for a client that came through its proxy', async (t) => {
  const { url } = await openGateway(t, {}, await withMembers(t, 'http://localhost:8000/synod'))
  const hintFor = async (host: string) => {
    const answer = await new Promise<IncomingMessage>((resolve) =>
      get(`${url}/v1/topics/a`, { headers: { host } }, resolve),
    )
    return ((await json(answer)) as { hint: string }).hint
  }
  assert.match(await hintFor('localhost:8000'), /http:\/\/localhost:8000\/synod\/v1\/topics\/a/)
  assert.match(await hintFor('localhost:8080'), /http:\/\/localhost:8080\/v1\/topics\/a/)
})
