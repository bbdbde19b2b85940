import assert from 'node:assert/strict'
import { request, type IncomingMessage } from 'node:http'
import { text as textOf } from 'node:stream/consumers'
import { describe, test } from 'node:test'

import { ERROR_CODES } from '../../../../src/base/error-codes.ts'
import { fields, openGateway, problem } from '../support/open-gateway.ts'

const PAGES = [
  '/',
  '/docs',
  '/docs/tour',
  '/docs/api',
  '/docs/api/frames',
  '/docs/api/getTopic',
  '/problems',
  ...ERROR_CODES.map((code) => `/problems/${code}`),
]

/** Unlike `fetch`, it can send any Host header. */
async function textAt(url: string, headers: Record<string, string>): Promise<string> {
  return textOf(await new Promise<IncomingMessage>((resolve) => request(url, { headers }, resolve).end()))
}

describe('documentation pages', () => {
  test('exist as HTML, Markdown and JSON', async (t) => {
    const { api } = await openGateway(t, { console: 'off' })
    for (const page of PAGES)
      for (const type of ['text/html', 'text/markdown', 'application/json']) {
        const response = await api
          .get(page)
          .accept(type)
          .expect(200)
          .expect('Vary', /Accept/)
        assert.ok(response.type === type && response.text.length > 100, `${page} as ${type}`)
      }
  })

  test('lead a browser from / to the console, but not curl', async (t) => {
    const { api } = await openGateway(t)
    await api.get('/').accept('html').expect(302).expect('Location', './console/')
    await api
      .get('/')
      .expect(200)
      .expect('Content-Type', /markdown/)
  })

  test('run only the broker’s own scripts and styles, and may connect to any host', async (t) => {
    const { api } = await openGateway(t)
    for (const page of ['/docs', '/docs/tour', '/docs/api/getTopic', '/problems/no-leader']) {
      const { headers, text } = await api.get(page).accept('html').expect('X-Content-Type-Options', 'nosniff')
      const policy = String(headers['content-security-policy']).split('; ')
      for (const rule of [
        "default-src 'none'",
        "script-src 'self'",
        "style-src 'self'",
        "connect-src 'self' http: https: ws: wss:",
      ])
        assert.ok(policy.includes(rule), `${page}: ${rule}`)
      assert.doesNotMatch(text, /<style|<script>|<[^>]* (?:style|on\w+)=/)
    }
  })

  test('are cached and revalidated by ETag', async (t) => {
    const { api } = await openGateway(t)
    for (const page of ['/docs', '/problems/no-leader']) {
      const first = await api
        .get(page)
        .expect('ETag', /^"[\da-f]{40}"$/)
        .expect('Cache-Control', 'no-cache')
        .expect('Vary', /^Origin/)
      await api.get(page).set('If-None-Match', first.get('ETag')!).expect(304)
    }
    const etagOf = async (type: string) => (await api.get('/problems/no-leader').accept(type)).get('ETag')
    assert.notEqual(await etagOf('text/html'), await etagOf('text/markdown'))
  })

  test('suggest a similar code, and reject unsupported requests', async (t) => {
    const { api, call, refused } = await openGateway(t)
    const { hint } = await refused('not-found', 'GET', '/problems/no-leder')
    assert.equal(hint, 'Did you mean /problems/no-leader?')
    assert.equal((await refused('not-found', 'GET', '/docs/tour.md')).hint, 'Did you mean /docs/tour?')
    await api.get('/problems/toString').expect(problem('not-found'))
    await refused('not-acceptable', 'GET', '/problems/no-leader', { headers: { accept: 'image/png' } })
    await api.get('/docs?x=1').expect(problem('unknown-parameter'))
    const { allow } = await refused('method-not-allowed', 'POST', '/docs')
    assert.deepEqual(allow, ['GET', 'HEAD', 'OPTIONS'])
    assert.equal((await call('OPTIONS', '/problems')).headers.get('allow'), 'GET, HEAD, OPTIONS')
    const head = await call('HEAD', '/docs/guarantees')
    assert.equal(head.text, '')
    assert.ok(Number(head.headers.get('content-length')) > 10_000)
  })

  test('lead a browser from a wrong address to the manual', async (t) => {
    const { url } = await openGateway(t)
    const open = (path: string) => fetch(url + path, { headers: { accept: 'text/html,*/*;q=0.8' } })
    for (const path of ['/docs/tutorials/groups', '/docs/groups.md', '/docs/groups/'])
      assert.equal((await open(path)).url, `${url}/docs/groups`)
    const missing = await open('/docs/guides/xylophones')
    assert.equal(missing.status, 404)
    assert.match(await missing.text(), /<h1>No such page[^]*href="[./]+docs">the list of all pages/)
  })

  test('start with commands that work against this broker', async (t) => {
    const { url } = await openGateway(t, { autoCreateTopics: false })
    const { host } = new URL(url)
    const text = await (await fetch(url)).text()
    const [make, store, read] = [...text.matchAll(/^ {4}(.*)$/gm)].map(([, line]) => line)
    assert.equal(make, `curl -X PUT http://${host}/v1/topics/greetings`)
    assert.equal(store, `curl -d hello http://${host}/v1/topics/greetings/records`)
    assert.equal(read, `curl -N 'http://${host}/v1/topics/greetings/stream?from=earliest'`)
    const addresses = [...text.matchAll(/^- (.*?): /gm)].map(([, path = '']) => path)
    assert.equal(addresses.length, 7)
    for (const path of addresses) assert.equal((await fetch(url + path)).status, 200, path)
  })

  test('show calls with a key once the cluster asks for one, except where none is needed', async (t) => {
    const { api } = await openGateway(t)
    const sendsKey = async (id: string) => (await api.get(`/docs/api/${id}`)).text.includes('$SYNOD_API_KEY')
    assert.equal(await sendsKey('getTopic'), false)
    await api
      .post('/v1/api-keys')
      .send({ name: 'ada', grants: ['admin'] })
      .expect(201)
    assert.deepEqual([await sendsKey('getTopic'), await sendsKey('logout')], [true, false])
  })

  test('and hints repeat the Host header only if it is a host with an optional port', async (t) => {
    const { url, ports } = await openGateway(t)
    const { publicUrl } = ports.cluster.brokers()[0]!
    const wellFormed = ['my_broker-1', 'localhost:81', '10.0.0.1:8080', '[::1]', '[::FFFF:10.0.0.1]:80']
    const malformed = ['a;id', '$(id)', '`id`', "a'b", 'a b', 'a|b', 'a/b', 'a@b', 'a:1&', 'a:b', '[a-z]']
    for (const host of [...wellFormed, ...malformed, 'a'.repeat(254)])
      for (const path of ['/docs/api/getTopic', '/v1/topics/none', '/v1/topics/none/subscribe']) {
        const text = await textAt(url + path, { host })
        const expected = wellFormed.includes(host) ? host : new URL(publicUrl).host
        assert.ok(text.includes(`://${expected}/v1/topics/`), `${host} at ${path}`)
        assert.equal(text.includes(`://${host}/`), host === expected, `${host} at ${path}`)
      }
  })

  test('escape the address', async (t) => {
    const { url, ports } = await openGateway(t)
    const publicUrl = `https://a/"><b>$&{served}\\`
    const brokers = ports.cluster.brokers().map((broker) => ({ ...broker, publicUrl }))
    ports.cluster.brokers = () => brokers
    const get = (accept: string) => textAt(`${url}/docs/api/getTopic`, { accept })
    assert.ok((await get('text/html')).includes(`https://a/&#34;&#62;&#60;b&#62;$&#38;{served}\\/v1/topics/`))
    const { examples } = JSON.parse(await get('application/json')) as { examples: { curl: string } }
    assert.ok(examples.curl.includes(`${publicUrl}/v1/topics/`))
  })

  test('are linked from the type of a problem', async (t) => {
    const { api, refused } = await openGateway(t)
    const { type } = await refused('topic-not-found', 'GET', '/v1/topics/nothing')
    await api
      .get(String(type))
      .accept('json')
      .expect(200)
      .expect(fields({ code: 'topic-not-found' }))
  })
})
