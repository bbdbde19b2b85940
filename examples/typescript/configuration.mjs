import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws' // not needed in browsers or Node 22+

const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'], { WebSocket })
await client.createTopic('settings', { config: { cleanup: 'compact' } }) // keeps the latest record of each key

// The table is a map in this process that keeps itself current, so reading a setting costs no request.
const settings = await client.table('settings', { onChange: show })
show()

function show() {
  console.log(`the discount is ${settings.get('discount')?.value ?? 0} %`)
}
