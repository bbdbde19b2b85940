// `npm run example -- NAME` starts three temporary brokers with the application's synod.yaml, and then its server.
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from 'synod/testing'

const NAMES = ['feeds', 'mailer', 'answers']
const name = process.argv[2]
if (!NAMES.includes(name)) {
  console.error(`Usage: npm run example -- ${NAMES.join(' | ')}`)
  process.exit(2)
}

const cluster = await startCluster({ apply: join(import.meta.dirname, '..', name, 'synod.yaml') })
process.env.SYNOD_URL = cluster.urls.join()
process.env.SYNOD_API_KEY = cluster.apiKeys[name]
console.log(`Three brokers are running. Ctrl-C stops them, and deletes their data.
  Console   ${cluster.urls[0]}
  API key   ${cluster.apiKeys.admin}
Press Enter to kill one of them for five seconds.\n`)
import(`../${name}/server.mjs`) // not awaited, because a server's own loop never ends

let kills = 0
for await (const _ of createInterface(process.stdin)) {
  const id = (kills++ % 3) + 1
  await cluster.kill(id)
  console.log(`Killed broker ${id}.`)
  await sleep(5000)
  await cluster.restart()
  console.log(`Broker ${id} is back.`)
}
