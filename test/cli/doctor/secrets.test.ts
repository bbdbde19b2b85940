import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Schemas } from 'synod-client/internal/tools-api'
import type { Finding } from '../../../src/cli/doctor/finding.ts'
import { checkCertificateFiles, checkSecrets } from '../../../src/cli/doctor/secrets.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { LOCALHOST, replaceFile, TestCertificates } from '../../support/tls/certificates.ts'

const textOf = (findings: readonly Finding[]) =>
  findings.map(({ level, sentence }) => `${level}: ${sentence}`).join('\n')

const check = (reports: readonly (Partial<Schemas['HealthReport']> | undefined)[]) =>
  textOf(
    checkSecrets(
      reports.map((report, index) => ({
        id: String(index + 1),
        report: report && { fingerprints: [], certificates: [], encryption: 'loopback', ...report },
      })),
    ),
  )

/** Each letter is a fingerprint. Undefined is a broker that does not respond. */
function secrets(...brokers: readonly (string | undefined)[]): string {
  return check(
    brokers.map((letters) => (letters === undefined ? undefined : { fingerprints: letters.split('') })),
  )
}

test('a rotation may continue only when every broker has the same secrets in the same order', () => {
  assert.equal(secrets('', ''), '')
  assert.equal(secrets('a', 'a'), 'ok: All brokers sign with the cluster secret a.')
  assert.match(secrets('ba', 'ba'), /^ok: .* secret b, and also accept a. The rotation can continue/)
  assert.equal(
    secrets('ab', 'a'),
    'warning: The cluster secrets differ: broker 1 has a and b; broker 2 has a.',
  )
  assert.match(secrets('ba', 'ab'), /^warning: The cluster secrets differ/)
  assert.match(secrets('ab', undefined), /^warning: .* broker 2 could not be compared/)
  assert.match(
    secrets('a', 'ba'),
    /^problem: Broker 2 signs with a cluster secret that broker 1 does not accept/,
  )
})

test('reports the certificates of running brokers from 14 days before they expire', () => {
  const days = (...counts: number[]) =>
    check(
      counts.map((count) => ({ certificates: [{ listener: 'internal', expiresInMs: count * 86_400_000 }] })),
    )
  assert.match(days(90, 15), /^ok: The internal certificate of broker 2 expires in 15 days\. No other/)
  assert.match(
    days(13, 90, -3),
    /^problem: .* broker 3 expired 3 days ago\.\nwarning: .* broker 1 expires in 13 days\.$/,
  )
})

test('calls the traffic between brokers encrypted only if every broker says so', () => {
  const using = (...kinds: (string | undefined)[]) =>
    check(kinds.map((encryption) => (encryption === undefined ? undefined : { encryption })))
  assert.equal(using('secret', 'secret'), 'ok: Brokers encrypt their traffic with the cluster secret.')
  assert.equal(using('secret', undefined), '')
  assert.equal(using('loopback', 'loopback'), '')
  assert.match(using('secret', 'plaintext'), /^warning: Records that broker 2 sends .* readable/)
  assert.match(
    using('secret', 'certificates'),
    /^warning: Broker 1 .* secret, and broker 2 with certificates/,
  )
})

test('checks the files in the settings', async (t) => {
  const tls = await TestCertificates.create(tempDir(t), undefined, {
    ...LOCALHOST,
    expiresAtMs: Date.now() + 5 * 86_400_000,
  })
  const found = () =>
    textOf(checkCertificateFiles({ public: { tls }, internal: { tls: {} }, kafka: { second: { tls: {} } } }))
  assert.match(found(), /^warning: The public certificate in .*broker.pem expires in 5 days\.$/)
  replaceFile(tls.keyFile, tls.authority.pair.key)
  assert.match(found(), /^problem: The key in .* does not belong/)
})
