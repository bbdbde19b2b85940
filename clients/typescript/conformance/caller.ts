/** The caller that the runner controls in the access cases. See "The caller" in clients/CONFORMANCE-ACCESS.md. */
import { createInterface } from 'node:readline'
import { inspect } from 'node:util'
import { WebSocket } from 'ws'
import { createSynodClient, SynodProblem } from '../src/client.ts'

const [urls = '', topic = '', action] = process.argv.slice(3)
const {
  KEY: apiKey,
  CA_FILE: caFile,
  CERT_FILE: certFile,
  KEY_FILE: keyFile,
  TOKENS,
  COUNT = '1',
  FEEDS = '',
} = process.env
const keyed = process.env['RECORD_KEY'] === undefined ? {} : { key: process.env['RECORD_KEY'] }
const say = (line: string): void => void process.stdout.write(`${line}\n`)
const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]()

async function token(): Promise<string> {
  say('token')
  const line = String((await lines.next()).value)
  if (line === 'throw') throw new Error('boom')
  return line
}

async function follow(client: ReturnType<typeof createSynodClient>, feed: string): Promise<void> {
  const [name = '', key = ''] = feed.split('/')
  try {
    for await (const { offset } of client.subscribe(name, { key })) say(`record ${offset}`)
  } catch (error) {
    if (!(error instanceof SynodProblem)) throw error
    say(`failed ${key} ${error.code}`)
  }
}

try {
  // The subscription uses the standard WebSocket, which sends an `auth` frame. The worker sends a header.
  const socket = action === 'work' ? { WebSocket } : {}
  const client = createSynodClient(urls.split(','), {
    apiKey,
    token: TOKENS === undefined ? undefined : token,
    caFile,
    certFile,
    keyFile,
    ...socket,
  })
  process.stderr.write(`${inspect(client, { depth: null })}\n`)
  if (action === 'work') await client.work(topic, { group: 'g' }, ({ offset }) => say(`record ${offset}`))
  else if (action === 'subscribe')
    for await (const { offset } of client.subscribe(topic, keyed)) say(`record ${offset}`)
  else if (action === 'follow') await Promise.all(FEEDS.split(',').map((feed) => follow(client, feed)))
  else if (action === 'feed')
    for await (const text of lines) say(`record ${(await client.produce(topic, [{ text }]))[0]!.offset}`)
  else if (action === 'token') {
    const created = await client.createToken({
      grants: [`read:${topic}`],
      subject: 'ada',
      expiresInMs: 600_000,
    })
    say(`created ${created.token} ${created.expiresAt}`)
  } else
    for (let left = Number(COUNT); left > 0; left--)
      await client.produce(topic, [{ text: 'a', ...keyed }], { maxTries: 3 })
  say('end')
} catch (error) {
  process.stderr.write(`${inspect(error, { depth: null })}\n`)
  say(`end ${error instanceof SynodProblem ? error.code : 'error'}`)
}
process.stdin.destroy()
