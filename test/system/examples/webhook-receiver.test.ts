import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { Authority, type KeyPair } from '../../../src/cli/tls/authority.ts'
import { commandsAt } from '../../cli/run-command.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { LOCALHOST, TestCertificates } from '../../support/tls/certificates.ts'
import { produce } from '../api.ts'

test('webhooks of synod dev', async (t) => {
  const { authority, caFile } = await TestCertificates.create(tempDir(t))
  process.env['NODE_EXTRA_CA_CERTS'] = caFile
  const { url } = (await startDev(t, { brokers: 1 })).broker('1')
  delete process.env['NODE_EXTRA_CA_CERTS']
  const synod = commandsAt(url)
  await synod('topic create orders')

  await t.test('examples/webhook-receiver.mjs prints what is signed, and rejects the rest', async () => {
    const [secret] = /whsec_\S+/.exec(await synod('webhook set orders shop http://localhost:1'))!
    const env = { SECRET: secret, PORT: '0' }
    const receiver = spawn(process.execPath, ['examples/webhook-receiver.mjs'], {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    t.after(() => receiver.kill())
    let printed = ''
    receiver.stdout.on('data', (data: Buffer) => (printed += data.toString()))
    await synod(`webhook set orders shop ${await within(30_000, () => /(http:\S+)\n/.exec(printed)![1]!)}`)
    await synod('webhook rotate orders shop')
    await produce(url, 'orders', 'one tea')
    await within(30_000, () => assert.match(printed, /^0@0 one tea$/m))
    await synod('webhook rotate orders shop --grace 0')
    await assert.rejects(synod('webhook test orders shop'), /Status 401: wrong signature/)
  })

  await t.test('a receiver needs a certificate of a trusted CA for its name', async () => {
    const testWith = async (pair: KeyPair) => {
      const server = createServer(pair, (request, response) =>
        request.resume().on('end', () => response.end()),
      )
      await once(server.listen(0, '127.0.0.1'), 'listening')
      t.after(() => server.close().closeAllConnections())
      await synod(`webhook set orders secure https://localhost:${(server.address() as AddressInfo).port}`)
      return synod('webhook test orders secure')
    }
    assert.match(await testWith(await authority.issue(LOCALHOST)), /responded with 200/)
    await assert.rejects(
      testWith(await authority.issue({ commonName: 'other', dns: ['other.example'] })),
      /altnames/,
    )
    await assert.rejects(testWith(await (await Authority.create()).issue(LOCALHOST)), /certificate/)
  })
})
