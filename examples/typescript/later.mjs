import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws' // not needed in browsers or Node 22+

const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'], { WebSocket })
await client.createTopic('reminders')

const { at } = await client.produceLater('reminders', { text: 'your tea is ready' }, { delayMs: 2_000 })
console.log(`due at ${at}`) // the cluster keeps the record until then, even if this program ends

const stop = new AbortController()
await client.work('reminders', { group: 'mailer', signal: stop.signal }, (reminder) => {
  console.log(reminder.text)
  stop.abort()
})
