import assert from 'node:assert/strict'
import type { IncomingMessage } from 'node:http'
import { test } from 'node:test'

import {
  isOriginAllowed,
  isUnknownHost,
  mayBeRebound,
  type OriginRules,
} from '../../../../src/api/http/server/cors.ts'
import { isLoopback } from '../../../../src/base/loopback.ts'

const none = { allowed: [], publicUrl: undefined }

test('a listed origin must match exactly', () => {
  const rules = { allowed: ['https://app.example'], publicUrl: undefined }
  assert.ok(isOriginAllowed('https://app.example', 'synod.example', rules))
  for (const origin of [
    'https://app.example/',
    'https://APP.example',
    'http://app.example',
    'https://app.example:444',
    'https://x@app.example',
  ])
    assert.ok(!isOriginAllowed(origin, 'synod.example', rules), origin)
})

test('the broker’s own origin is an IP address, localhost or the public URL', () => {
  assert.ok(isOriginAllowed('http://127.0.0.1:8080', '127.0.0.1:8080', none))
  assert.ok(isOriginAllowed('http://localhost:8080', 'localhost:8080', none))
  assert.ok(isOriginAllowed('http://[::1]:8080', '[::1]:8080', none))
  assert.ok(isOriginAllowed('http://192.0.2.7', '192.0.2.7:80', none))
  assert.ok(!isOriginAllowed('http://localhost:8081', 'localhost:8080', none))
  assert.ok(!isOriginAllowed('http://rebound.example:8080', 'rebound.example:8080', none))
  assert.ok(!isOriginAllowed('http://localhost:8080', undefined, none))
  const named = { allowed: [], publicUrl: 'https://synod.example/' }
  assert.ok(isOriginAllowed('https://synod.example', 'synod.example', named))
  assert.ok(!isOriginAllowed('http://synod.example', 'synod.example', named))
  assert.ok(!isOriginAllowed('https://other.example', 'other.example', named))
})

test('a malformed origin is rejected, even with loopback', () => {
  const rules = { allowed: ['loopback'], publicUrl: undefined }
  assert.ok(isOriginAllowed('http://localhost:5173', '127.0.0.1:8080', rules))
  for (const origin of [
    'null',
    '',
    'localhost',
    'file://',
    'ftp://localhost',
    'http://localhost.example',
    'http://localhost@evil.example',
    'chrome-extension://abc',
  ])
    assert.ok(!isOriginAllowed(origin, '127.0.0.1:8080', rules), origin)
})

test('a host is unknown if it is a name that is not configured', () => {
  const isUnknown = (host: string, rules: OriginRules = none) => isUnknownHost(host, () => rules)
  for (const host of [
    'rebound.example:8080',
    'REBOUND.example',
    '127.0.0.1.rebound.example',
    'localhost.example:80',
    'evil.local',
    'evil.internal',
    'evil.test',
    'evil',
  ])
    assert.ok(isUnknown(host), host)
  for (const host of [
    'localhost:8080',
    '127.0.0.1:8080',
    '[::1]:8080',
    '[::ffff:127.0.0.1]',
    'a.localhost',
    'host.docker.internal:8080',
  ])
    assert.ok(!isUnknown(host), host)
  const configured = { allowed: ['loopback', 'https://app.example'], publicUrl: 'https://synod.example/' }
  assert.deepEqual(
    ['synod.example:8080', 'app.example', 'b.example'].map((host) => isUnknown(host, configured)),
    [false, false, true],
  )
})

test('programs may use more host names than browsers, and TLS cannot be rebound', () => {
  const page = { 'accept-language': '' }
  const nodeFetch = { 'accept-language': '*', 'sec-fetch-mode': 'cors' }
  const [local, remote] = [{ localAddress: '127.0.0.1' }, { localAddress: '172.17.0.2' }]
  for (const [expected, host, headers, socket] of [
    [true, 'evil.local', {}, local],
    [true, 'evil', page, local],
    [true, 'evil.example', page, remote],
    [false, 'upstream', {}, local],
    [false, 'synod.default.svc', nodeFetch, remote],
    [false, '172.17.0.2:8080', page, remote],
    [false, 'synod.example', page, { ...remote, encrypted: true }],
  ] as const) {
    const request = { headers: { host, ...headers }, socket } as unknown as IncomingMessage
    assert.equal(
      mayBeRebound(request, () => none),
      expected,
      host,
    )
  }
})

test('the loopback has several addresses', () => {
  for (const address of ['127.0.0.1', '127.0.1.1', '::1', '::ffff:127.0.0.1'])
    assert.ok(isLoopback(address), address)
  for (const address of ['10.0.0.1', '::', '::ffff:10.0.0.1', '1270::1', undefined])
    assert.ok(!isLoopback(address), address)
})

test("'loopback' allows the three spellings of localhost and no other loopback address", () => {
  const isAllowed = (host: string): boolean =>
    isOriginAllowed(`http://${host}:3000`, 'synod.example', { allowed: ['loopback'], publicUrl: undefined })
  const hosts = ['localhost', '127.0.0.1', '[::1]', '127.0.0.2', '[::ffff:7f00:1]', 'app.localhost']
  assert.deepEqual(hosts.filter(isAllowed), ['localhost', '127.0.0.1', '[::1]'])
})

test('the fetch of Node 26 is a program, and a page that copies its headers is not', () => {
  const isRebound = (hostHeader: string, agent: string) => {
    const headers = { host: 'synod.default.svc', 'accept-language': '*', 'user-agent': agent }
    const request = {
      headers,
      rawHeaders: [hostHeader, headers.host],
      socket: { localAddress: '172.17.0.2' },
    }
    return mayBeRebound(request as unknown as IncomingMessage, () => none)
  }
  assert.equal(isRebound('host', 'node'), false)
  assert.equal(isRebound('Host', 'node'), true)
  assert.equal(isRebound('host', 'Mozilla/5.0'), true, 'A proxy may change the case of headers.')
})
