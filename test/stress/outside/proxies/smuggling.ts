import assert from 'node:assert/strict'
import { connect } from 'node:net'

import { call } from '../../../system/api.ts'

/** How long a connection may stay open after an ambiguous request. */
const QUIET_MS = 1_000

/** Requests whose end a proxy and a server could see at different bytes, so that `hidden` would run unchecked. */
function ambiguousRequests(hidden: string): string[] {
  const afterLastChunk = `0\r\n\r\n${hidden}`
  const size = `${hidden.length.toString(16)}\r\n`
  const inChunk = `${size}${hidden}\r\n0\r\n\r\n`
  const encodings = [
    'Transfer-Encoding: chunked',
    'Transfer-Encoding : chunked',
    'Transfer-Encoding: xchunked',
    'Transfer-Encoding: chunked\r\nTransfer-Encoding: identity',
    'Transfer-Encoding:\r\n chunked',
    'X: x\nTransfer-Encoding: chunked',
  ]
  return [
    ...encodings.map(
      (encoding) => `Content-Length: ${afterLastChunk.length}\r\n${encoding}\r\n\r\n${afterLastChunk}`,
    ),
    ...encodings.map((encoding) => `Content-Length: ${size.length}\r\n${encoding}\r\n\r\n${inChunk}`),
    `Content-Length: 0\r\nContent-Length: ${hidden.length}\r\n\r\n${hidden}`,
    `Content-Length: ${hidden.length}\r\nContent-Length: 0\r\n\r\n${hidden}`,
    `Content-Length: +${hidden.length}\r\n\r\n${hidden}`,
    // The broker rejects this request without needing its body.
    `Content-Length: ${hidden.length}\r\nAuthorization: Bearer synod_key_wrong\r\n\r\n${hidden}`,
  ].map((rest) => `POST /v1/topics/carrier/records HTTP/1.1\r\nHost: localhost\r\n${rest}`)
}

/** No ambiguous request creates the topic. Sent by itself, the hidden request does. */
export async function checkSmuggling(url: string, topic: string): Promise<void> {
  const hidden = `PUT /v1/topics/${topic} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n`
  const send = (bytes: string) =>
    new Promise((resolve) => {
      const socket = connect(Number(new URL(url).port), '127.0.0.1')
      socket
        .on('error', resolve)
        .on('close', resolve)
        .setTimeout(QUIET_MS, () => socket.destroy())
      socket.resume().write(bytes)
    })
  const status = async () => (await call(url, `/v1/topics/${topic}?consistency=linearizable`)).status
  await Promise.all(ambiguousRequests(hidden).map(send))
  assert.equal(await status(), 404, `A smuggled request has run behind ${url}.`)
  await send(hidden)
  assert.equal(await status(), 200)
}
