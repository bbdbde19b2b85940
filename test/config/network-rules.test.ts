import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkPortsDiffer, checkTls } from '../../src/config/network-rules.ts'
import { SCHEMA } from '../../src/config/schema.ts'

function problems(given: object): string {
  const found: string[] = []
  const settings = SCHEMA.parse({ brokerId: 1, ...given })
  for (const check of [checkTls, checkPortsDiffer]) check(settings, (problem) => found.push(problem))
  return found.join('\n')
}

test('a public address beyond loopback needs TLS or insecurePlaintext', () => {
  const host = '10.0.0.1'
  assert.match(problems({ public: { host }, insecure: true }), /without encryption: set public.tls/)
  assert.equal(problems({ public: { host }, insecurePlaintext: true }), '')
  assert.equal(problems({ public: { host, tls: { certFile: 'a', keyFile: 'b' } } }), '')
})

test('a TLS file without a certificate and its key is refused, not ignored', () => {
  assert.equal(
    problems({ public: { tls: { keyFile: 'b' } } }),
    'public.tls.keyFile also needs public.tls.certFile.',
  )
  assert.equal(
    problems({ internal: { tls: { caFile: 'c' } } }),
    'internal.tls.caFile also needs internal.tls.certFile and internal.tls.keyFile.',
  )
})

test('the management port must be a port of its own', () => {
  assert.equal(problems({ management: { port: 9080 } }), 'internal.port and management.port are both 9080.')
})
