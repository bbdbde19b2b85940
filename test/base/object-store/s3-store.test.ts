import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { openObjectStore } from '../../../src/base/object-store/open-store.ts'
import { test } from '../../support/runner/tiers.ts'

const failure =
  (status: number, code: string): RequestListener =>
  (_, response) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code><Message>No.\u001b</Message></Error>`)

const endless =
  (status: number): RequestListener =>
  (_, response) => {
    const more = () => response.write('0123456789'.repeat(10_000))
    response.writeHead(status).on('drain', more)
    more()
  }

test('the S3 store copes with whatever a server responds @long', async (t) => {
  let respond: RequestListener
  let connectionCount = 0
  const server = createServer((request, response) => respond(request, response)).listen(0, '127.0.0.1')
  server.on('connection', () => connectionCount++)
  await once(server, 'listening')
  const { env } = process
  t.after(() => {
    process.env = env
    server.close().closeAllConnections()
  })
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  process.env = { AWS_ENDPOINT_URL: url, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }
  const store = openObjectStore('s3://bucket/prefix')
  const part = async () => (await store.get('a', { position: 200_002, bytes: 3 }))?.toString()
  const put = () => store.put('a', Buffer.alloc(9))

  const body = Buffer.alloc(3_000_000, 'abc')
  let seen: unknown[] = []
  respond = (request, response) =>
    void buffer(request).then((bytes) => {
      const { 'x-amz-content-sha256': claimed, 'content-length': length } = request.headers
      seen = [request.url, claimed, Number(length), bytes.equals(body)]
      return response.end()
    })
  await store.put('p=0/a', body)
  assert.deepEqual(seen, ['/bucket/prefix/p%3D0/a', hash('sha256', body), body.length, true])

  respond = ({ headers }, response) =>
    response.writeHead(206, { 'content-range': `${headers.range!.replace('=', ' ')}/300000` }).end('abc')
  assert.deepEqual([await part(), await part(), connectionCount], ['abc', 'abc', 1])
  respond = (_, response) =>
    response.writeHead(206, { 'content-range': 'bytes 200003-200005/300000' }).end('bcd')
  await assert.rejects(part(), /another part/)
  respond = (_, response) =>
    response.writeHead(200, { 'content-length': 300_000 }).write('a', () => response.destroy())
  await assert.rejects(part(), { kind: 'temporary' })
  respond = endless(200)
  assert.equal(await part(), '234')
  respond = endless(503)
  await assert.rejects(part(), { kind: 'temporary' })
  respond = (_, response) => response.writeHead(200, { 'content-length': 2 ** 30 }).write('a')
  await assert.rejects(store.get('a'), /is larger than/)
  respond = () => {}
  await assert.rejects(store.get('a', undefined, 20), { kind: 'temporary', message: /has not responded/ })

  process.env['AWS_SSE_KMS_KEY_ID'] = 'alias/synod'
  const encrypting = openObjectStore('s3://bucket')
  respond = ({ headers }, response) => {
    const signed = headers.authorization!.match(/x-amz-server-side[\w-]+/g) ?? []
    seen = signed.map((name) => headers[name])
    response.end()
  }
  await encrypting.put('a', Buffer.alloc(9))
  assert.deepEqual(seen, ['aws:kms', 'alias/synod'])
  await encrypting.get('a')
  assert.deepEqual(seen, [], 'S3 refuses a read with these headers.')

  respond = failure(416, 'InvalidRange')
  assert.equal(await part(), '')
  respond = failure(404, 'NoSuchKey')
  assert.equal(await part(), undefined)
  respond = failure(404, 'NoSuchBucket')
  await assert.rejects(part(), { kind: 'refused', hint: /Create the bucket/ })
  respond = failure(507, 'XMinioStorageFull')
  await assert.rejects(put(), { kind: 'refused', hint: /is full/ })
  respond = failure(403, 'AccessDenied')
  await assert.rejects(put(), { message: 's3://bucket/prefix cannot be written: 403 AccessDenied: No.' })
  assert.equal(await store.keepsVersions(), undefined)
  for (const status of ['', '<Status>Enabled</Status>']) {
    respond = (_, response) => response.end(`<VersioningConfiguration>${status}</VersioningConfiguration>`)
    assert.equal(await store.keepsVersions(), status !== '')
  }
  respond = (_, response) =>
    response.end('<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>')
  await assert.rejects(store.list('a'), /without an end/)

  process.env.AWS_ENDPOINT_URL = 'https://user:password@s3.example.org'
  assert.throws(() => openObjectStore('s3://bucket'), { kind: 'usage' })
})
