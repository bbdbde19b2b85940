import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { KEY_TEXT } from '../../../src/services/access/keys.ts'
import { runSynod, type Run } from '../../cli/run-synod.ts'
import { MAIN, startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { replaceFile } from '../../support/tls/certificates.ts'
import { launchTlsCluster } from '../../support/tls/tls-cluster.ts'

type Variables = Readonly<Record<string, string>>

async function succeeds(line: string, env: Variables = {}): Promise<Run> {
  const run = await runSynod(line.split(' '), env)
  assert.equal(run.code, 0, run.err)
  return run
}

async function fails(line: string, env: Variables, code: number, message: RegExp): Promise<void> {
  const run = await runSynod(line.split(' '), env)
  assert.match(run.err + run.out, message)
  assert.doesNotMatch(run.err + run.out, KEY_TEXT)
  assert.equal(run.code, code)
}

function start(t: TestContext, args: readonly string[], env: Variables, input = '') {
  const child = spawn(process.execPath, [MAIN, ...args], { env })
  t.after(() => child.kill('SIGKILL'))
  child.stdin.end(input)
  let said = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data: Buffer) => (said += data.toString()))
  return {
    closed: once(child, 'close'),
    says: (text: RegExp) => within(30_000, () => assert.match(said, text)),
  }
}

test('the commands work at a broker with TLS, from the first key to a revocation', async (t) => {
  const started: { stop?: () => Promise<void> } = {}
  t.after(() => started.stop?.())
  const folder = tempDir(t)
  const cluster = await launchTlsCluster({ folder, brokers: 1 })
  started.stop = () => cluster.stop()
  const { url, publicPort, secretFile, certificates } = cluster.brokers[0]!
  const { caFile, certFile } = certificates
  // The file lacks the settings that the broker got as flags.
  const config = join(folder, 'broker.yaml')
  writeFileSync(
    config,
    JSON.stringify({ clusterSecretFile: secretFile, public: { port: publicPort, tls: { certFile } } }),
  )
  const anonymous = { SYNOD_URL: url, SYNOD_CA_FILE: caFile }

  const first = await succeeds(
    `api-key create app --grant produce:t --grant read:t,join:g --expires 90d --config ${config}`,
  )
  assert.match(first.out, new RegExp(`^${KEY_TEXT.source}\n$`))
  assert.match(first.err, /in 90 days[^]*This is the first API key[^]*No API key has the grant admin/)
  const app = { ...anonymous, SYNOD_API_KEY: first.out }

  const container = {
    SYNOD_CLUSTER_SECRET_FILE: secretFile,
    SYNOD_PUBLIC_PORT: String(publicPort),
    SYNOD_PUBLIC_TLS_CERT_FILE: certFile,
  }
  const keyFile = join(folder, 'ops.key')
  writeFileSync(keyFile, (await succeeds('api-key create ops --grant admin', container)).out)
  const ops = { ...anonymous, SYNOD_API_KEY_FILE: keyFile }

  await t.test('each refusal is explained, and is not retried', async () => {
    await fails('tail t', anonymous, 1, /needs credentials.*\nSet SYNOD_API_KEY/)
    await fails('topic create t', app, 1, /--add-grant manage:t/)
    await fails('tail t', { SYNOD_URL: url }, 69, /not signed by a public CA.*\nSet SYNOD_CA_FILE/)
    await fails('whoami', { ...app, SYNOD_API_KEY: `${first.out}more` }, 64, /does not hold an API key/)
    await fails(
      'doctor',
      { ...app, SYNOD_FAILURE_DOMAIN: first.out },
      1,
      /contains the secret of the API key[^]*lacks the grant observe/,
    )
    await fails(`whoami --config ${config} --url http://192.0.2.1`, {}, 64, /not used over plain HTTP/)
    await fails('api-key revoke ops', ops, 64, /the last API key with the grant admin/)
  })

  await t.test('a key is changed by its name', async () => {
    const { out } = await succeeds(
      'api-key set app --add-grant manage:t --limit readBytesPerSecond=1MiB --expires never --json',
      ops,
    )
    const { grants, limits, expiresAt } = JSON.parse(out) as Record<string, unknown>
    assert.deepEqual(
      [grants, limits, expiresAt],
      [['produce:t', 'read:t', 'join:g', 'manage:t'], { readBytesPerSecond: 2 ** 20 }, undefined],
    )
    assert.match((await succeeds('api-key list', ops)).out, /^name +id .*\napp .* manage:t\nops .* admin\n$/)
  })

  await t.test('tail continues with the key that replaces a revoked one in its file', async (inner) => {
    const file = join(folder, 'reader.key')
    const newKey = async (name: string) =>
      replaceFile(file, (await succeeds(`api-key create ${name} --grant read:r`, ops)).out)
    await Promise.all([newKey('old'), succeeds('topic create r --partitions 1', ops)])
    const reader = start(inner, ['tail', 'r', '--from', 'earliest'], {
      ...anonymous,
      SYNOD_API_KEY_FILE: file,
    })
    start(inner, ['produce', 'r'], ops, 'one\n')
    await reader.says(/one/)
    await newKey('new')
    await succeeds('api-key revoke old', ops)
    start(inner, ['produce', 'r'], ops, 'two\n')
    await reader.says(/^[^\n]*one\n[^\n]*two\n$/)
  })

  await t.test('a token for one record key produces and tails that key', async (inner) => {
    await succeeds('topic create k --partitions 1', ops)
    await start(inner, ['produce', 'k', '--key', 'bob'], ops, 'foreign\n').closed
    const { out: token } = await succeeds('token create --grant read:k/ada,produce:k/ada', ops)
    const env = { ...anonymous, SYNOD_API_KEY: token }
    const reader = start(inner, ['tail', 'k', '--from', 'earliest'], env)
    start(inner, ['produce', 'k', '--key', 'ada'], env, 'own\n')
    await reader.says(/^[^\n]*own\n$/)
    await start(inner, ['produce', 'k'], env, 'keyless\n').says(/no record without a key/)
  })

  await t.test('a worker passes its token to its command, and ends at a revocation', async (inner) => {
    await succeeds('topic create t --partitions 1', app)
    const { out: token } = await succeeds('token create --subject ada --expires 15m', app)
    const env = { ...anonymous, SYNOD_API_KEY: token }
    start(inner, ['produce', 't'], env, 'one\n')
    const worker = start(inner, ['work', 't', '--group', 'g', '--', process.execPath, MAIN, 'whoami'], env)
    await worker.says(/You are app\/ada[^]*0@0 done/)
    await succeeds('api-key revoke app', ops)
    assert.deepEqual(await worker.closed, [1, null])
    await worker.says(/was revoked/)
  })
})

test('synod dev creates a key beyond loopback, and a restart says what it needs', async (t) => {
  const first = await startDev(t, { brokers: 1, args: ['--host', '0.0.0.0'] })
  const { folder } = first
  const keyFile = join(folder, 'admin.key')
  assert.equal(statSync(keyFile).mode & 0o777, 0o600)
  assert.match(readFileSync(keyFile, 'utf8'), KEY_TEXT)
  const SYNOD_URL = `http://127.0.0.1:${new URL(first.broker('1').url).port}`
  await fails('topic list', { SYNOD_URL }, 1, /needs credentials/)
  await succeeds('api-key create ops --grant admin', { SYNOD_URL, SYNOD_API_KEY_FILE: keyFile })
  await succeeds(`api-key revoke dev --data ${folder}`)
  await first.stop()

  const second = await startDev(t, { brokers: 1, folder })
  assert.ok(
    second.lines.some((line) => line.includes('"access":"own-key"')),
    second.lines.join('\n'),
  )
  await second.stop()
  const log = readFileSync(join(folder, 'broker-1.log'), 'utf8')
  assert.doesNotMatch(log, /getCluster.*cluster-secret/, 'Polling must not fill the audit log.')
})
