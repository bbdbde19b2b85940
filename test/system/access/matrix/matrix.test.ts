// matrix.txt is reviewed by people and not derived from the routes' rights, or it would prove nothing.
// UPDATE_MATRIX=1 rewrites it with the broker's responses.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { parse } from 'yaml'
import { ENDPOINTS } from '../../../../src/api/http/routes/index.ts'
import { CLIENT_FRAMES } from '../../../../src/api/http/ws/session/session-frames.ts'
import { eventually } from '../../../support/eventually.ts'
import { startMatrix, type MatrixCaller } from './callers.ts'

const FILE = 'test/system/access/matrix/matrix.txt'
/** The topic and the group exist. Everything that a request could destroy does not, or is protected by If-Match. */
const NAMES: Readonly<Record<string, string>> = {
  topic: 'orders',
  group: 'mailer',
  member: 'm',
  record: '0@0',
  webhook: 'shop',
  partition: '0',
  offset: '0',
  broker: '99',
  operation: 'op99',
  key: 'AAAAAAAAAAAA',
  apiKey: 'AAAAAAAAAAAA',
  issuer: 'nonesuch',
  owner: 'api-key:AAAAAAAAAAAA',
  transaction: '1-1',
  code: 'forbidden',
}
const { messages } = parse(readFileSync('openapi/asyncapi.yaml', 'utf8')).components as {
  messages: Record<string, { examples: { payload: object }[] }>
}

type Row = readonly [name: string, ask: (url: string, caller: MatrixCaller) => Promise<number>]

function operationRow(name: string, method: string, template: string): Row {
  const withRecordKey = template.replace('{topic}/values/{key}', '{topic}/values/ada')
  const path = withRecordKey.replaceAll(/\{(\w+)\}/g, (_, parameter: string) => NAMES[parameter]!)
  if (path.endsWith('/ws') || path.includes('/subscribe'))
    return [name, (url, caller) => askSocket(url + path, caller)]
  const search = /\/(?:next|fetch)$/.test(path) ? '?wait=0' : name === 'produceRecord' ? '?key=ada' : ''
  return [name, (url, caller) => askHttp(method, url + path + search, caller)]
}

function frameRow(name: string, frame: object): Row {
  return [`frame ${name}`, (url, caller) => askSocket(`${url}/v1/ws`, caller, frame)]
}

const example = (type: string) => messages[type]!.examples[0]!.payload
const ROWS: readonly Row[] = [
  ...ENDPOINTS.map(({ route }) => operationRow(route.operationId, route.method, route.path)),
  operationRow('listFiles with verify', 'get', '/v1/topics/{topic}/files?verify=true'),
  operationRow('listGroups with topic', 'get', '/v1/groups?topic={topic}'),
  operationRow('listWebhooks with topic', 'get', '/v1/webhooks?topic={topic}'),
  operationRow('subscribeTopic with group', 'get', '/v1/topics/{topic}/subscribe?group={group}'),
  // `auth` carries its own credentials. connections.test.ts and session-start.test.ts cover it.
  ...Object.keys(CLIENT_FRAMES).flatMap((type) => (type === 'auth' ? [] : [frameRow(type, example(type))])),
  frameRow('subscribe with group', { ...example('subscribe'), group: { name: 'mailer' } }),
  frameRow('watch paxos', { ...example('watch'), feed: 'paxos', topic: 'orders', partition: 0 }),
]

async function prepare(address: string, caller: MatrixCaller) {
  const { headers = {}, ticket } = await caller.credentials()
  const url = new URL(address)
  if (ticket !== undefined) url.searchParams.set('ticket', ticket)
  return { url, headers: { ...headers, 'if-match': '"stale"' }, agent: caller.agent }
}

async function askHttp(method: string, address: string, caller: MatrixCaller): Promise<number> {
  const { url, ...options } = await prepare(address, caller)
  return new Promise((resolve, reject) => {
    const sent = request(url, { method, ...options }, (response) => {
      const isEndless = /\/(?:stream|events)$/.test(url.pathname) && response.statusCode === 200
      if (isEndless) sent.destroy()
      else response.resume()
      resolve(response.statusCode!)
    })
    sent.on('error', reject).end()
  })
}

/** The status of the handshake, or of the first error before the `pong` that follows the frame. */
async function askSocket(address: string, caller: MatrixCaller, frame?: object): Promise<number> {
  const { url, ...options } = await prepare(address, caller)
  const socket = new WebSocket(url, options)
  return new Promise<number>((resolve, reject) => {
    socket.on('error', reject).on('unexpected-response', (_, response) => resolve(response.statusCode!))
    socket.on('open', () => {
      if (frame === undefined) return resolve(101)
      for (const each of [frame, { type: 'ping', id: 'last' }]) socket.send(JSON.stringify(each))
    })
    socket.on('message', (data: Buffer) => {
      const { id, problem } = JSON.parse(data.toString()) as { id?: string; problem?: { status: number } }
      if (problem !== undefined || id === 'last') resolve(problem?.status ?? 200)
    })
  }).finally(() => socket.terminate())
}

function cellOf(status: number, { isInUrl }: MatrixCaller): string {
  return status === 401 || status === 403 || (status === 400 && isInUrl) ? String(status) : 'ok'
}

test('each caller gets the response in matrix.txt, for every operation and frame', async (t) => {
  const { url, callers } = await startMatrix(t)
  const line = (name: string, cells: readonly string[]) =>
    name.padEnd(38) + cells.map((cell) => cell.padStart(4)).join('')
  const numbers = callers.map((_, index) => String(index + 1))
  const lines = [
    'What a broker responds to each caller, on the topic orders and its group mailer.',
    '"ok" means that access control lets the request pass. It may still fail for another reason, such as a missing body.',
    '',
    ...callers.map(({ about }, index) => `${numbers[index]!.padStart(2)}  ${about}`),
    '',
    line('', numbers),
  ]
  for (const [name, ask] of ROWS) {
    // A caller that was refused too often gets 429, which says nothing about its rights.
    const askUntilJudged = (caller: MatrixCaller) =>
      eventually(async () => {
        const status = await ask(url, caller)
        assert.notEqual(status, 429, name)
        return status
      })
    const statuses = await Promise.all(callers.map(askUntilJudged))
    assert.ok(Math.max(...statuses) < 500, `${name}: ${statuses.join(' ')}`)
    lines.push(
      line(
        name,
        statuses.map((status, index) => cellOf(status, callers[index]!)),
      ),
    )
  }
  if (process.env['UPDATE_MATRIX'] !== undefined) writeFileSync(FILE, `${lines.join('\n')}\n`)
  assert.deepEqual(lines, readFileSync(FILE, 'utf8').trimEnd().split('\n'))
})
