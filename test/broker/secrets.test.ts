import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, renameSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { connect } from 'node:tls'
import { warnOfPlaintext } from '../../src/broker/network.ts'
import { BrokerSecrets, type SecretChange } from '../../src/broker/secrets.ts'
import { loadConfig } from '../../src/broker/config/config.ts'
import { createLogger } from '../../src/base/observability/logger.ts'
import { openGateway } from '../api/http/support/open-gateway.ts'
import { eventually } from '../support/eventually.ts'
import { tempDir } from '../support/temp-dir.ts'
import { LOCALHOST, replaceFile, TestCertificates } from '../support/tls/certificates.ts'
import { test } from '../support/runner/tiers.ts'

function watch(t: TestContext, flags: Record<string, string | boolean>) {
  const { config } = loadConfig({ file: undefined, env: {}, flags: { brokerId: '1', ...flags } })
  const lines: string[] = []
  const logger = createLogger({ level: 'info', write: (line) => void lines.push(line) })
  const secrets = new BrokerSecrets({ ...config, overrides: { reloadMs: 5 } }, logger)
  const changes: SecretChange[] = []
  secrets.on('change', (change) => void changes.push(change)).start()
  t.after(() => secrets.stop())
  const logs = (pattern: RegExp) => eventually(() => assert.match(lines.join(''), pattern))
  return { config, logger, secrets, changes, lines, logs }
}

const tlsFlags = (port: string, { certFile, keyFile }: { certFile: string; keyFile: string }) => ({
  [`${port}.tls.certFile`]: certFile,
  [`${port}.tls.keyFile`]: keyFile,
})

test('follows the secret file, keeps the secrets if it is unusable, and never logs one', async (t) => {
  const clusterSecretFile = join(tempDir(t), 'secret')
  const [old, fresh] = ['ab'.repeat(32), 'cd'.repeat(32)]
  replaceFile(clusterSecretFile, old)
  const { secrets, changes, lines, logs } = watch(t, { clusterSecretFile })
  const first = secrets.cluster.all()

  replaceFile(clusterSecretFile, `${old}\n${fresh.slice(0, 20)}`)
  await logs(/"audit":true,"event":"cluster-secrets-changed".*"outcome":"failed".*64 hex digits/)
  assert.equal(secrets.cluster.all(), first)

  replaceFile(clusterSecretFile, `${fresh}\n${old}\n`)
  await logs(
    /"audit":true,"event":"cluster-secrets-changed".*"outcome":"done".*"fingerprints":\["\w{8}","\w{8}"\]/,
  )
  assert.deepEqual(
    secrets.cluster.all().map((secret) => secret.toString('hex')),
    [fresh, old],
  )
  assert.deepEqual(
    changes.map(({ outcome }) => outcome),
    ['failed', 'done'],
  )
  assert.doesNotMatch(lines.join(''), /abababab|cdcdcdcd/)
})

test('new connections get a replaced certificate, open ones stay, and a mismatched pair changes nothing @long', async (t) => {
  const files = await TestCertificates.create(tempDir(t))
  const { secrets, logs } = watch(t, tlsFlags('public', files))
  const { port } = await openGateway(t, { tls: secrets.tls.public })
  const open = async () => {
    const socket = connect({ host: '127.0.0.1', port, ca: files.ca })
    t.after(() => socket.destroy())
    await once(socket, 'secureConnect')
    return { socket, serial: socket.getPeerCertificate().serialNumber }
  }
  const first = await open()
  const next = await files.authority.issue(LOCALHOST)

  replaceFile(files.certFile, next.cert)
  await logs(/"level":"error".*"event":"certificates-changed","target":"public.tls".*does not belong/)
  assert.equal((await open()).serial, first.serial)

  replaceFile(files.keyFile, next.key)
  await logs(/"audit":true,"event":"certificates-changed".*"outcome":"done"/)
  assert.equal((await open()).serial, new X509Certificate(next.cert).serialNumber)
  assert.match(await text(first.socket.end('GET /livez HTTP/1.0\r\n\r\n')), /^HTTP\/1.1 200/)
})

test('follows a swapped link, and warns once of a certificate that expires within 14 days @long', async (t) => {
  const folder = tempDir(t)
  const link = join(folder, 'current')
  const publish = async (days: number) => {
    const version = join(folder, String(days))
    mkdirSync(version)
    const expiresAtMs = Date.now() + days * 86_400_000
    await TestCertificates.create(version, undefined, { ...LOCALHOST, expiresAtMs })
    symlinkSync(version, `${link}.new`)
    renameSync(`${link}.new`, link)
  }
  await publish(15)
  const pair = { certFile: join(link, 'broker.pem'), keyFile: join(link, 'broker.key') }
  const { secrets, logger, lines, logs } = watch(t, tlsFlags('internal', pair))
  const check = () => secrets.tls.internal?.warnOfExpiry(logger, Date.now())
  check()
  assert.equal(lines.length, 0)
  await publish(13)
  await logs(/"level":"warn".*internal.tls.certFile.*expires soon/)
  check()
  assert.equal(lines.filter((line) => line.includes('expires soon')).length, 1)
})

test('refuses an internal certificate that does not name the address in the seeds', async (t) => {
  const flags = {
    ...tlsFlags('internal', await TestCertificates.create(tempDir(t))),
    'internal.host': '0.0.0.0',
    insecureInternal: true,
  }
  watch(t, { ...flags, seeds: '1=localhost:9080' })
  assert.throws(() => watch(t, { ...flags, seeds: '1=broker-1:9080' }), /does not name broker-1/)
})

test('warns of an internal port beyond loopback until it requires TLS', async (t) => {
  const tls = tlsFlags('internal', await TestCertificates.create(tempDir(t)))
  const warnings = (flags: Record<string, string>) => {
    const { config, secrets, logger, lines } = watch(t, { insecureInternal: true, ...flags })
    warnOfPlaintext(config, secrets, logger)
    return lines.join('')
  }
  const remote = { 'internal.host': '10.0.0.1' }
  assert.equal(warnings({}), '')
  assert.match(warnings(remote), /Set clusterSecretFile/)
  const clusterSecretFile = join(tempDir(t), 'secret')
  replaceFile(clusterSecretFile, 'ab'.repeat(32))
  assert.equal(warnings({ ...remote, clusterSecretFile }), '')
  for (const step of ['off', 'prefer'])
    assert.match(
      warnings({ ...remote, clusterSecretFile, 'internal.encryption': step }),
      /encryption require/,
    )
  assert.match(warnings({ ...remote, ...tls, 'internal.tls.mode': 'prefer' }), /mode require/)
  assert.equal(warnings({ ...remote, ...tls }), '')
})
