// What the three servers share: a client with the API key, which never leaves this process, and a web server for their files.
import { fileURLToPath } from 'node:url'
import { serve } from '@hono/node-server'
import { serveStatic } from '@hono/node-server/serve-static'
import { Hono } from 'hono'
import { csrf } from 'hono/csrf'
import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws' // not needed on Node 22+

const { SYNOD_URL = 'http://localhost:8080', SYNOD_API_KEY, PORT = 3000 } = process.env
const brokers = SYNOD_URL.split(',')

export const synod = createSynodClient(brokers, { apiKey: SYNOD_API_KEY, WebSocket })
export const app = new Hono().use(csrf())

export const USERS = ['ada', 'bob']
// A real application takes the user from its own login. The name becomes part of a grant, so it must never be free text.
export const userOf = (c) => USERS.find((user) => user === c.req.query('user')) ?? USERS[0]

export function listen(folder) {
  const library = fileURLToPath(new URL('.', import.meta.resolve('synod-client')))
  app.get('/brokers', (c) => c.json(brokers))
  app.get('/synod-client/*', serveStatic({ root: library, rewriteRequestPath: (path) => path.replace('/synod-client', '') }))
  app.get('*', serveStatic({ root: folder }), serveStatic({ root: import.meta.dirname }))
  app.onError((error, c) => error.getResponse?.() ?? c.text(error.message, 502))
  serve({ fetch: app.fetch, hostname: 'localhost', port: Number(PORT) }, ({ port }) => console.log(`Open http://localhost:${port}`))
    .on('error', (error) => {
      console.error(`${error.message}. Choose another port with PORT=3001.`)
      process.exit(1)
    })
}
