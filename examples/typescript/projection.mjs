import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws' // not needed in Node 22+

const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'], { WebSocket })
const parts = existsSync('totals.json') ? JSON.parse(readFileSync('totals.json', 'utf8')) : {}
const stop = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort())

for await (const record of client.consume('purchases', { group: 'totals', member: 'main', signal: stop.signal })) {
  const { topicId, partition, offset, source, key, value } = record
  const part = (parts[`${topicId}/${partition}`] ??= { offset: -1, totals: {} })
  if (offset <= part.offset) {
    if (source === part.source) continue // saved before a crash, but not acknowledged
    if (offset > 0) throw new Error(`A seek repeats ${partition}@${offset}. Keep totals.json, and seek forward to ${partition}@${part.offset + 1}.`)
    part.totals = {} // a seek to the beginning: count again
  }
  part.totals[key] = (part.totals[key] ?? 0) + value.amount
  Object.assign(part, { offset, source })
  writeFileSync('totals.tmp', JSON.stringify(parts))
  renameSync('totals.tmp', 'totals.json') // to survive a power cut too, use a database transaction
  console.log(key, Object.values(parts).reduce((sum, each) => sum + (each.totals[key] ?? 0), 0))
}
