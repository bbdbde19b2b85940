// Writes each answer of a model to its own key. The pages read it directly from the brokers.
import { randomUUID } from 'node:crypto'
import { app, listen, synod, userOf } from '../common/backend.mjs'
import { generate } from './model.mjs'

app.post('/token', async (c) => {
  const user = userOf(c)
  return c.json(await synod.createToken({ subject: user, grants: [`read:answers/${user}.*`], limits: { streams: 10 } }))
})

app.post('/ask', async (c) => {
  const id = randomUUID()
  answer(`${userOf(c)}.${id}`, (await c.req.json()).question).catch((error) => console.error(error.message))
  return c.json({ id })
})

// Any copy of this server can stop an answer, not only the one that writes it.
app.post('/stop', async (c) => c.json(await synod.values('answers').delete(`${userOf(c)}.${(await c.req.json()).id}`)))

async function answer(key, question) {
  const writer = synod.writer('answers', key)
  try {
    // `write` keeps the order without an await. `signal` aborts after Stop, so that the model does not run on.
    writer.write({ value: { question } })
    for await (const token of generate(question, { signal: writer.signal })) writer.write({ value: { token } })
    writer.write({ value: { isComplete: true } })
  } catch (error) {
    if (!writer.signal.aborted) console.error(`The model failed: ${error.message}`)
  }
  await writer.close().catch((error) => {
    if (error.code !== 'key-changed') throw error
  })
}

listen(import.meta.dirname)
