import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { connect, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { test } from 'node:test'
import { Authority } from '../../../src/cli/tls/authority.ts'
import { runSynod } from '../../cli/run-synod.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { LOCALHOST } from '../../support/tls/certificates.ts'

test('S3 is reached through HTTPS_PROXY, unless NO_PROXY has its host', async (t) => {
  const listen = async (server: Server) => {
    t.after(() => server.close().closeAllConnections())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return (server.address() as AddressInfo).port
  }
  const [authority, caFile] = [await Authority.create(), join(tempDir(t), 'ca.pem')]
  writeFileSync(caFile, authority.pair.cert)
  const port = await listen(
    createTlsServer(await authority.issue(LOCALHOST), (_, response) => response.end('<ListBucketResult/>')),
  )
  const tunnels = new Set<string>()
  const proxy = createServer().on('connect', ({ url, headers }, socket) => {
    tunnels.add(`${url} ${headers['proxy-authorization']}`)
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => {})
  })
  const env = {
    HTTPS_PROXY: `http://ada:hush@127.0.0.1:${await listen(proxy)}`,
    AWS_ENDPOINT_URL: `https://localhost:${port}`,
    AWS_ACCESS_KEY_ID: 'id',
    AWS_SECRET_ACCESS_KEY: 'secret',
    NODE_EXTRA_CA_CERTS: caFile,
  }
  const list = async (more = {}) =>
    (await runSynod(['backup', 'list', 's3://bucket'], { ...env, ...more })).err

  assert.match(await list({ NO_PROXY: 'example.org,localhost' }), /holds no backup/)
  assert.equal(tunnels.size, 0)
  assert.match(await list(), /holds no backup/)
  assert.deepEqual([...tunnels], [`localhost:${port} Basic ${btoa('ada:hush')}`])
  assert.match(await list({ HTTPS_PROXY: 'socks5://ada:hush@proxy' }), /^synod: HTTPS_PROXY must be a URL/)

  // If the bucket needs no proxy, an unusable one matters only to a role that asks STS.
  const direct = { HTTPS_PROXY: 'socks5://proxy', NO_PROXY: 'localhost' }
  assert.match(await list(direct), /holds no backup/)
  const role = {
    AWS_ACCESS_KEY_ID: '',
    AWS_WEB_IDENTITY_TOKEN_FILE: caFile,
    AWS_ROLE_ARN: 'arn:aws:iam::1:role/saver',
    AWS_ENDPOINT_URL_STS: 'https://sts.invalid',
  }
  assert.match(await list({ ...direct, ...role }), /^synod: HTTPS_PROXY must be a URL/)
})
