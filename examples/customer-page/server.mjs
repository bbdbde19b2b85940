// The backend of a shop. Its API key has read:orders and produce:orders, and never leaves this process.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'

const { SYNOD_URL = 'http://localhost:8080', SYNOD_API_KEY, PORT = 3000 } = process.env
const page = readFileSync(new URL('index.html', import.meta.url))

async function post(path, body) {
  const headers = { Authorization: `Bearer ${SYNOD_API_KEY}`, 'Content-Type': 'application/json' }
  const response = await fetch(SYNOD_URL + path, { method: 'POST', headers, body: JSON.stringify(body) })
  const answer = await response.json()
  if (!response.ok) throw new Error(`${answer.detail} ${answer.hint ?? ''}`)
  return answer
}

// encodeURIComponent alone leaves `*`, which would make a prefix of the key.
const encodeKey = (key) => encodeURIComponent(key).replace(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`)

async function answer({ method, url }) {
  const { pathname, searchParams } = new URL(url, 'http://shop')
  const key = encodeKey(searchParams.get('customer') ?? '') // a real shop takes the customer from its own login
  if (method === 'POST' && pathname === '/token') {
    const { token } = await post('/v1/tokens', { grants: [`read:orders/${key}`], expiresInMs: 600_000 })
    return JSON.stringify({ synod: SYNOD_URL, token })
  }
  if (method === 'POST' && pathname === '/order')
    return JSON.stringify(await post(`/v1/topics/orders/records?key=${key}`, { item: searchParams.get('item') }))
  return page
}

const server = createServer((request, response) =>
  answer(request).then(
    (body) => response.writeHead(200, { 'Content-Type': body === page ? 'text/html' : 'application/json' }).end(body),
    (error) => response.writeHead(502, { 'Content-Type': 'text/plain' }).end(error.message),
  ),
)
server.listen(PORT, 'localhost', () => console.log(`Open http://localhost:${server.address().port}/?customer=ada`))
