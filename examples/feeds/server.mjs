// The backend of a shop. It stores each event with its user as the key. The pages read directly from the brokers.
import { setInterval } from 'node:timers/promises'
import { app, listen, synod, userOf, USERS } from '../common/backend.mjs'

app.post('/token', async (c) => {
  const user = userOf(c)
  const grants = ['orders', 'messages', 'alerts'].map((topic) => `read:${topic}/${user}`)
  // Each tab has one socket, so this user can open ten tabs at a broker, and cannot crowd out the others.
  return c.json(await synod.createToken({ subject: user, grants, limits: { streams: 10 }, expiresInMs: 600_000 }))
})

app.post('/messages', async (c) => {
  const text = `${userOf(c)}: ${(await c.req.json()).text}`
  return c.json(await synod.produce('messages', USERS.map((key) => ({ key, text }))))
})

listen(import.meta.dirname)

// This loop takes the place of the rest of the shop.
const pick = (list) => list[Math.floor(Math.random() * list.length)]
const ITEMS = ['The desk lamp', 'The green teapot', 'The wool blanket', 'The field guide to mosses']
const EVENTS = {
  orders: ['is paid', 'has left the warehouse', 'arrives today'],
  alerts: ['is back in stock', 'now costs 20 % less', 'is almost sold out'],
}
for await (const _ of setInterval(1500)) {
  const topic = pick(['orders', 'orders', 'alerts'])
  const records = USERS.map((key) => ({ key, text: `${pick(ITEMS)} ${pick(EVENTS[topic])}` }))
  await synod.produce(topic, records).catch((error) => console.error(error.message))
}
