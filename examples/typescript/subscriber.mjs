import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws' // not needed in browsers or Node 22+

const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'], { WebSocket })
for await (const record of client.subscribe('purchases')) console.log(record.key, record.value)
