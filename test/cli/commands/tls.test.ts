import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { initFolder } from '../../../src/cli/tls/init-folder.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { runHere } from '../run-command.ts'

test('init writes certificates that pass the strict checks of OpenSSL, and show describes them', async (t) => {
  const folder = tempDir(t)
  const path = (file: string) => join(folder, file)
  const { code, out } = await runHere(['tls', 'init', '10.0.0.1', 'Two.example,fd00::2', '--folder', folder])
  assert.equal(code, EXIT.ok)
  assert.match(out, /certFile: \/etc\/synod\/tls\/10\.0\.0\.1\.pem/)
  for (const file of ['ca.key', '10.0.0.1.key']) assert.equal(statSync(path(file)).mode & 0o777, 0o600)

  const verify = (...args: string[]) =>
    execFileSync('openssl', ['verify', '-x509_strict', '-CAfile', 'ca.pem', ...args], {
      cwd: folder,
      stdio: 'pipe',
    })
  verify('-purpose', 'sslserver', '-verify_ip', '10.0.0.1', '10.0.0.1.pem')
  verify(
    '-purpose',
    'sslclient',
    '-verify_ip',
    'fd00::2',
    '-verify_hostname',
    'two.example',
    'two.example.pem',
  )
  assert.throws(() => verify('-verify_ip', '10.0.0.2', '10.0.0.1.pem'), /mismatch/)

  const shown = await runHere(['tls', 'show', path('10.0.0.1.pem')])
  assert.match(
    shown.out,
    /^CN=10\.0\.0\.1\n {2}valid for {2}localhost, 10\.0\.0\.1, 127\.0\.0\.1\n.*in 365 days.*\(a CA\)/s,
  )
  const refused = await runHere(['tls', 'show', path('ca.key')])
  assert.deepEqual([refused.code, refused.out], [EXIT.usage, ''])
})

test('a second run keeps the CA, and never replaces one whose key is missing', async (t) => {
  const folder = tempDir(t)
  const read = (file: string) => new X509Certificate(readFileSync(join(folder, file)))
  await initFolder(folder, ['one'])
  const ca = read('ca.pem')
  // A power cut between the CA's key and its certificate leaves this.
  renameSync(join(folder, 'ca.pem'), join(folder, 'ca.pem.pending'))
  await initFolder(folder, ['::ffff:10.0.0.2,::1,2001:db8:0:1:2:3:4:5'])
  const added = read('__ffff_10.0.0.2.pem')
  assert.ok(added.checkIssued(ca) && added.verify(ca.publicKey))
  for (const address of ['::ffff:10.0.0.2', '::1', '2001:db8:0:1:2:3:4:5'])
    assert.equal(added.checkIP(address), address)
  rmSync(join(folder, 'ca.key'))
  await assert.rejects(initFolder(folder, ['three']), /The CA in .* cannot be used/)
  assert.equal(read('ca.pem').fingerprint256, ca.fingerprint256)
})

test('writes nothing if a name is not that of a host', async (t) => {
  const folder = tempDir(t)
  for (const name of ['https://a', 'a:8080', '../a', '0.0.0.0', '10.0.0.256', 'a,', 'ca'])
    await assert.rejects(initFolder(folder, ['good', name]), { exitCode: EXIT.usage }, name)
  assert.deepEqual(readdirSync(folder), [])
})
