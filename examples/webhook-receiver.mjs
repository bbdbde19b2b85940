// Receives the requests of a webhook, checks their signatures, and prints each record. It needs only Node:
//   SECRET=whsec_… PORT=3000 node webhook-receiver.mjs
import { createHmac, timingSafeEqual } from 'node:crypto'
import { createServer } from 'node:http'
import { buffer } from 'node:stream/consumers'

const { SECRET = '', PORT = '3000' } = process.env
if (!SECRET.startsWith('whsec_')) {
  console.error('Set SECRET to the secret that `synod webhook set` has printed.')
  process.exit(2)
}
const key = Buffer.from(SECRET.slice('whsec_'.length), 'base64')

function isSigned(headers, body) {
  const { 'webhook-id': id, 'webhook-timestamp': seconds, 'webhook-signature': signatures = '' } = headers
  // Otherwise someone who has recorded a request could send it again at any time.
  if (!(Math.abs(Date.now() / 1000 - Number(seconds)) < 300)) return false
  const expected = createHmac('sha256', key).update(`${id}.${seconds}.`).update(body).digest()
  // After a rotation there is one signature for each secret.
  return signatures.split(' ').some((signature) => {
    const given = Buffer.from(signature.replace('v1,', ''), 'base64')
    return given.length === expected.length && timingSafeEqual(given, expected)
  })
}

const server = createServer(async (request, response) => {
  const { headers } = request
  const body = await buffer(request).catch(() => undefined)
  if (body === undefined || !isSigned(headers, body)) return void response.writeHead(401).end('wrong signature')
  // Do the work before you respond. A record can come twice, with the same webhook-id.
  if (headers['webhook-id'].startsWith('test_')) console.log('a test')
  else console.log(`${headers['record-partition']}@${headers['record-offset']} ${body}`)
  response.writeHead(204).end()
})
server.listen(Number(PORT), '127.0.0.1', () => console.log(`listening on http://localhost:${server.address().port}`))
