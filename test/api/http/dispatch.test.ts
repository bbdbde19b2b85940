import assert from 'node:assert/strict'
import { request } from 'node:http'
import { gzipSync } from 'node:zlib'

import { SynodError } from '../../../src/base/errors.ts'
import { answerTo, openGateway, openWithTopic, problem } from './support/open-gateway.ts'
import { endpoint, type Endpoint } from '../../../src/api/http/api/endpoint.ts'
import { createApp } from '../../../src/api/http/app.ts'
import { ENDPOINTS } from '../../../src/api/http/routes/index.ts'
import { test } from '../../support/runner/tiers.ts'

test('an unknown path returns 404, and an unknown method 405 with Allow @long', async (t) => {
  const { api } = await openGateway(t)
  for (const path of [
    '/index.html',
    '/v1',
    '/v1/topics/',
    '/v2/topics',
    '/v1/topics/a/b',
    '/v1/topics/a/records/',
    '/%761/topics',
    '//livez',
  ])
    await api.get(path).expect(problem('not-found'))
  await api.put('/v1/topics').expect(405).expect('Allow', 'GET, HEAD, OPTIONS')
  await api.delete('/v1/topics/t/records').expect(problem('method-not-allowed'))
  await api.delete('/v1/topics/t/batches').expect(problem('method-not-allowed'))
  await api.get('/v1/topics/%zz').expect(problem('malformed-request'))
})

test('an error that cannot be reported ends only its connection', async (t) => {
  const { api, ports, port, logged } = await openGateway(t)
  const identify = t.mock.method(ports.access, 'identify', () => {
    throw new SynodError('not-found', 'JSON has no such numbers.', { facts: { count: 1n } })
  })
  const upgrade = `Connection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${'A'.repeat(22)}==\r\n`
  for (const more of ['', upgrade])
    assert.equal(await answerTo(t, port, `GET /v1/ws HTTP/1.1\r\nHost: localhost\r\n${more}\r\n`), '')
  assert.equal(logged.length, 2)
  identify.mock.restore()
  await api.get('/livez').expect(200)
})

test('a plain GET on a WebSocket endpoint returns a wscat command @long', async (t) => {
  const { api, url } = await openGateway(t)
  const hint = `wscat -c '${url.replace('http', 'ws')}/v1/topics/t/subscribe?from=earliest'`
  await api
    .get('/v1/topics/t/subscribe')
    .expect('Upgrade', 'websocket')
    .expect(problem('upgrade-required', { hint }))
})

test('a hint repeats no character of the path or the origin that a shell would interpret', async (t) => {
  const { api } = await openGateway(t)
  const hintOf = async (path: string, origin?: string) =>
    ((await api.get(path).set(origin === undefined ? {} : { origin })).body as { hint: string }).hint
  assert.doesNotMatch(await hintOf('/v1/topics/$(id);/subscribe'), /\$\(id/)
  assert.match(
    await hintOf('/v1/topics', 'https://a.example:81'),
    /--allowed-origins https:\/\/a.example:81\)/,
  )
  assert.match(await hintOf('/v1/topics', 'https://a;id'), /--allowed-origins ORIGIN\)/)
})

test('an invalid parameter is quoted, and the hint says what is valid @long', async (t) => {
  const { api } = await openGateway(t)
  for (const [path, detail, hint] of [
    [
      '/v1/topics?limit=0',
      "'0' is not a valid value for 'limit'.",
      'limit must be an integer from 1 to 1000.',
    ],
    ['/v1/topics?sort=sise', "'sise' is not a valid value for 'sort'.", /^Did you mean 'size'\?/],
    [
      '/v1/brokers/one',
      "'one' is not a valid value for 'broker'.",
      'broker must be the id of a broker, such as 1.',
    ],
    ['/v1/topics/t/histogram?to=noon', "'noon' is not a valid value for 'to'.", /^to must be a time/],
    ['/v1/topics/t/groups/g/errors', "The parameter 'state' is missing.", /running, delayed, parked/],
  ] as const)
    await api.get(path).expect(problem('invalid-parameter', { detail, hint }))
})

test('every request has a unique id @long', async (t) => {
  const { call } = await openGateway(t)
  const ids = await Promise.all(
    Array.from({ length: 20 }, async () => (await call('GET', '/livez')).headers.get('request-id')),
  )
  assert.equal(new Set(ids).size, 20)
})

test('HEAD works wherever GET does @long', async (t) => {
  const { call } = await openWithTopic(t)
  for (const path of [
    '/livez',
    '/v1/topics',
    '/v1/topics/t',
    '/v1/topics/t/partitions/0/records',
    '/openapi.yaml',
  ]) {
    const response = await call('HEAD', path)
    assert.deepEqual([response.status, response.text], [200, ''], path)
    assert.ok(Number(response.headers.get('content-length')) > 0, path)
  }
})

test('a listed origin gets CORS headers, also on errors @long', async (t) => {
  const { call } = await openWithTopic(t, { allowedOrigins: ['https://app.example'] })
  const headers = { Origin: 'https://app.example' }
  for (const path of ['/v1/topics/t', '/v1/topics/missing', '/nowhere']) {
    const response = await call('GET', path, { headers })
    assert.equal(response.headers.get('access-control-allow-origin'), 'https://app.example')
    assert.equal(response.headers.get('vary'), 'Origin')
    assert.ok(response.headers.get('access-control-expose-headers')?.includes('Request-Id'))
  }
  assert.equal((await call('GET', '/v1/topics/t')).headers.get('access-control-allow-origin'), null)
})

test('other origins are rejected before the request runs @long', async (t) => {
  const { refused, ports } = await openGateway(t, {
    allowedOrigins: ['https://app.example'],
    autoCreateTopics: true,
  })
  for (const origin of [
    'https://evil.example',
    'https://app.example:8443',
    'http://app.example',
    'null',
    'https://app.example.evil.example',
    'http://localhost:3000',
  ])
    await refused('origin-not-allowed', 'POST', '/v1/topics/t/records', {
      headers: { Origin: origin },
      body: 'x',
    })
  assert.equal(await ports.topics.find('t'), undefined)
  assert.equal(ports.log.appends.length, 0)
})

test('the broker’s own origin is allowed, and local origins with loopback @long', async (t) => {
  const { api, call, url, port } = await openGateway(t)
  assert.equal((await call('GET', '/livez', { headers: { Origin: url } })).status, 200)
  const host = `evil.example:${port}`
  await api
    .get('/livez')
    .set({ Host: host, Origin: `http://${host}` })
    .expect(403)
  // Browsers omit Origin on same-origin reads.
  await api.get('/livez').set('Host', host).expect(403)
  await api.get('/livez').set('Host', 'evil.local').expect(403)
  await api.get('/livez').set('Host', `localhost:${port}`).expect(200)
  const dev = await openGateway(t, { allowedOrigins: ['loopback'] })
  for (const origin of ['http://localhost:5173', 'http://127.0.0.1:3000', 'http://[::1]:81'])
    await dev.api.get('/livez').set('Origin', origin).expect(200)
  await dev.api
    .get('/livez')
    .set('Origin', 'http://localhost.evil.example')
    .expect(problem('origin-not-allowed'))
})

test('no page can embed a record, or run it as a script or a style @long', async (t) => {
  const { api, ports } = await openGateway(t)
  await ports.topics.add('t', 1)
  await api.post('/v1/topics/t/records').type('text/javascript').send('alert(1)').expect(201)
  // A form can load the response to a POST into a frame.
  await api.post('/v1/topics/t/terms').send({}).expect('X-Frame-Options', 'DENY')
  const record = '/v1/topics/t/partitions/0/records/0'
  for (const path of [record, '/v1/topics/t/records']) {
    await api
      .get(path)
      .expect('Cross-Origin-Resource-Policy', 'same-origin')
      .expect('X-Frame-Options', 'DENY')
    for (const destination of ['script', 'style', 'worker', 'serviceworker', 'iframe', 'object'])
      await api.get(path).set('Sec-Fetch-Dest', destination).expect(problem('origin-not-allowed'))
  }
  const browser = { 'Accept-Language': 'en' }
  await api.get(record).expect('Content-Type', 'text/javascript')
  await api.get(record).set(browser).set('Sec-Fetch-Dest', 'empty').expect('Content-Type', 'text/javascript')
  await api.get(record).set(browser).expect('Content-Type', 'text/plain; charset=utf-8')
})

test('a preflight returns the allowed methods and headers', async (t) => {
  const { api, call } = await openGateway(t, { allowedOrigins: ['https://app.example'] })
  await api
    .options('/v1/topics/t/records')
    .set({ Origin: 'https://app.example', 'Access-Control-Request-Method': 'POST' })
    .set('Access-Control-Request-Headers', 'content-type, record-header-trace')
    .expect(204)
    .expect('Access-Control-Allow-Methods', 'POST, GET, HEAD, OPTIONS')
    .expect('Access-Control-Allow-Headers', 'content-type, record-header-trace')
    .expect('Access-Control-Allow-Origin', 'https://app.example')
    .expect('Access-Control-Expose-Headers', /Synod-Broker, .*, \*$/)
  await api.options('/nowhere').expect(404)
  const evil = await call('OPTIONS', '/v1/topics/t/records', { headers: { Origin: 'https://evil.example' } })
  assert.deepEqual([evil.status, evil.headers.get('access-control-allow-origin')], [403, null])
})

test('a request target may be absolute, but not ambiguous @long', async (t) => {
  const { port, ports } = await openGateway(t)
  await ports.topics.add('orders')
  const statusOf = (method: string, path: string) =>
    new Promise<number | undefined>((resolve) => {
      request({ port, host: '127.0.0.1', method, path }, (response) =>
        resolve(response.resume().statusCode),
      ).end()
    })
  assert.equal(await statusOf('DELETE', '/v1/topics/orders#old'), 400)
  assert.equal(await statusOf('GET', '/v1/topics?prefix=a#b'), 400)
  for (const topic of ['orders', '%6frders'])
    assert.equal(await statusOf('POST', `/v1/topics/${topic}/records?key=a#b`), 201)
  assert.equal(await statusOf('GET', '/v1/topics/%2e%2e'), 400)
  assert.equal(await statusOf('GET', '/v1/topics/orders\\..\\other'), 400)
  assert.equal(await statusOf('GET', '/console/../v1/topics'), 400)
  assert.equal(await statusOf('GET', '/v1/topics/orders'), 200)
  assert.equal(await statusOf('GET', 'http://somewhere.example/livez'), 200)
})

test('every endpoint rejects a compressed body @long', async (t) => {
  const { call, refused, ports } = await openWithTopic(t)
  const packed = { body: gzipSync('{"text":"x"}'), headers: { 'Content-Encoding': 'gzip' } }
  for (const [method, path] of [
    ['POST', '/v1/topics/t/records'],
    ['POST', '/v1/topics/t/batches'],
    ['POST', '/v1/topics/t/ingest'],
    ['PUT', '/v1/topics/new'],
    ['PATCH', '/v1/topics/t'],
  ] as const)
    await refused('unsupported-media-type', method, path, packed)
  assert.equal(ports.log.appends.length, 0)
  const plain = { body: 'x', headers: { 'Content-Encoding': 'identity' } }
  assert.equal((await call('POST', '/v1/topics/t/records', plain)).status, 201)
})

test('an incomplete endpoint does not compile, and a duplicate route is rejected', () => {
  const { route } = ENDPOINTS[0]!
  // @ts-expect-error The handler is missing.
  const withoutHandler: Endpoint = { route }
  const { access: _, ...undeclared } = route
  // @ts-expect-error The route does not say who may call it.
  const withoutAccess: Endpoint = { route: undeclared, serve: () => Promise.resolve() }
  // @ts-expect-error The same holds for an endpoint that Hono serves.
  endpoint({ route: undeclared, handle: () => new Response() as never })
  assert.throws(() => createApp([withoutHandler, withoutAccess], {} as never), /same method and path/)
})
