import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { rmSync } from 'node:fs'
import { loadCertificates } from '../../../src/base/listener/certificates.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { LOCALHOST, replaceFile, TestCertificates } from '../../support/tls/certificates.ts'
import { test } from '../../support/runner/tiers.ts'

test('names the setting and the fault of each unusable file @long', async (t) => {
  const files = await TestCertificates.create(tempDir(t))
  const { cert, key } = await files.authority.issue(LOCALHOST)
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const locked = privateKey.export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-128-cbc',
    passphrase: 'word',
  })
  const refuses = (message: RegExp) =>
    assert.throws(() => loadCertificates('internal', files), { code: 'invalid-config', message })

  files.install({ cert: key, key: cert })
  refuses(/^internal.tls.certFile .*broker.pem cannot be used: it has no certificate in PEM format\.$/)
  files.install({ cert, key: cert })
  refuses(/^internal.tls.keyFile .* it has no private key/)
  files.install({ cert, key: locked.toString() })
  refuses(/has a passphrase/)
  files.install({ cert, key: files.authority.pair.key })
  refuses(/^The key in .*broker.key does not belong to the broker's certificate in .*broker.pem\.$/)
  files.install({ cert, key })
  replaceFile(files.caFile, files.ca + files.ca.slice(0, 200))
  refuses(/^internal.tls.caFile .* damaged or incomplete/)
  rmSync(files.caFile)
  refuses(/the file does not exist/)
})

test('a chain expires with its first certificate to expire, and may share a file with its key @long', async (t) => {
  const files = await TestCertificates.create(tempDir(t))
  const { cert, key } = await files.authority.issue({ ...LOCALHOST, expiresAtMs: Date.UTC(2090, 0, 1) })
  files.install({ cert: key + cert, key: key + cert })
  const { own, expiresAtMs } = loadCertificates('public', files)
  assert.equal(Date.parse(own.validTo), Date.UTC(2090, 0, 1))
  assert.ok(expiresAtMs < Date.now() + 3_653 * 86_400_000)
})
