// Derives its requests from the API, so that it also tries routes, parameters and frames that are added later.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { TestContext } from 'node:test'
import { WebSocket } from 'ws'
import { parse } from 'yaml'
import { queryNamesOf } from '../../../../src/api/http/api/validation.ts'
import { FEEDS } from '../../../../src/api/http/feeds/feeds.ts'
import { ENDPOINTS } from '../../../../src/api/http/routes/index.ts'
import { CLIENT_FRAMES } from '../../../../src/api/http/ws/session/session-frames.ts'
import { eventually } from '../../../support/eventually.ts'
import { openSocket, receives } from '../open-connections.ts'
import { bearer } from '../secured-cluster.ts'
import type { Shop } from './shop.ts'

const TOPIC = 'ledger-of-all'
const FOREIGN_KEY = 'adam-foreign'
/** It is in the value, a header and the reason of a failure. */
const FOREIGN_TEXT = 'classified'
/** The value of the first and the last record. A stream that has sent both has passed the foreign ones. */
const OWN_TEXT = 'of ada'
const PATH_VALUES: Readonly<Record<string, readonly string[]>> = {
  topic: [TOPIC],
  group: ['mailer'],
  partition: ['0'],
  offset: ['0', '1', '2'],
  key: ['ada', FOREIGN_KEY],
}
/** Each is tried alone, on every route that has the parameter. */
const QUERY_VALUES: Readonly<Record<string, readonly string[]>> = {
  key: ['ada', FOREIGN_KEY],
  keyBase64: [btoa(FOREIGN_KEY)],
  keyPrefix: ['a', ''],
  prefix: ['a', ''],
  filter: ['-nothing'],
  order: ['newest'],
  group: ['mailer'],
  values: ['only'],
  stats: ['true'],
  consistency: ['linearizable'],
}

function requestsOf(route: (typeof ENDPOINTS)[number]['route']): string[] {
  const paths = Array.from(route.path.matchAll(/\{(\w+)\}/g)).reduce(
    (all, [placeholder, name]) =>
      all.flatMap((path) => (PATH_VALUES[name!] ?? ['1']).map((value) => path.replace(placeholder, value))),
    [route.path],
  )
  const names = queryNamesOf(route)
  const variants = names.flatMap((name) => (QUERY_VALUES[name] ?? []).map((value) => `${name}=${value}`))
  const from = (variant: string) =>
    names.includes('from') && variant !== 'order=newest' ? 'from=earliest' : ''
  return paths.flatMap((path) =>
    ['', ...variants].map((variant) => `${path}?${[from(variant), variant].filter(Boolean).join('&')}`),
  )
}

const isComplete = (text: string): boolean => text.split(OWN_TEXT).length > 2

/** The headers and the body. A feed never ends, so its first event must do. */
async function askHttp(method: string, url: string, token: string): Promise<string> {
  const response = await fetch(url, { method: method.toUpperCase(), headers: bearer(token) })
  let text = `${JSON.stringify([...response.headers])}\n`
  const isEndless = /event-stream|ndjson/.test(text)
  for await (const chunk of response.body ?? []) {
    text += Buffer.from(chunk as Uint8Array).toString()
    if (isEndless && (url.includes(TOPIC) ? isComplete(text) : /^data:.*\n\n/m.test(text))) break
  }
  assert.notEqual(response.status, 429)
  return text
}

function askSocket(url: string, token: string): Promise<string> {
  const socket = new WebSocket(url, { headers: bearer(token) })
  let text = ''
  return new Promise<string>((resolve, reject) => {
    socket.on('error', reject).on('unexpected-response', () => resolve(''))
    socket.on('close', () => resolve(text))
    socket.on('message', (data: Buffer) => isComplete((text += data.toString())) && resolve(text))
  }).finally(() => socket.terminate())
}

/** What each request and frame gets, by its text. */
async function sweep(t: TestContext, { url }: Shop, token: string): Promise<Map<string, string>> {
  const seen = new Map<string, string>()
  // A tombstone would hide the key from later reads.
  const isWrite = ({ route }: (typeof ENDPOINTS)[number]) => Number(route.method !== 'get')
  for (const { route } of ENDPOINTS.toSorted((one, other) => isWrite(one) - isWrite(other))) {
    if (route.access === 'public') continue
    for (const path of requestsOf(route)) {
      const ask = () =>
        route.path.endsWith('/subscribe')
          ? askSocket(url + path, token)
          : askHttp(route.method, url + path, token)
      seen.set(`${route.method} ${path}`, await eventually(ask))
    }
  }
  const { messages } = parse(
    readFileSync('openapi/asyncapi.yaml', 'utf8').replaceAll(/topic: orders$/gm, `topic: ${TOPIC}`),
  ).components as { messages: Record<string, { examples: { payload: object }[] }> }
  const example = (type: string) => messages[type]!.examples[0]!.payload
  const subscribe = example('subscribe')
  const frames = [
    ...Object.keys(CLIENT_FRAMES).map(example),
    ...Object.keys(FEEDS).map((feed) => ({
      ...example('watch'),
      feed,
      topic: TOPIC,
      partition: 0,
      pattern: '*',
    })),
    { ...subscribe, sid: 'b', group: { name: 'mailer' } },
    ...[{ keys: [FOREIGN_KEY] }, { keys: [] }, { keyPrefixes: ['a'] }, { filter: '-nothing' }].map(
      (selection) => ({ ...subscribe, sid: 'b', selection }),
    ),
  ]
  for (const frame of frames) {
    // Some frames address a subscription.
    const session = await openSocket(t, `${url}/v1/ws`, bearer(token), subscribe)
    await receives(session, '"subscribed"')
    session.send(JSON.stringify(frame))
    session.send(JSON.stringify({ ...subscribe, id: 'last', sid: 'last' }))
    await eventually(() => assert.ok(isComplete(session.text.slice(session.text.indexOf('"sid":"last"')))))
    seen.set(`frame ${JSON.stringify(frame)}`, session.text)
  }
  return seen
}

export async function testEverything(t: TestContext, shop: Shop): Promise<void> {
  await t.test('no route and no frame shows a token for one key anything of another', async () => {
    const asAdmin = async (request: string, body?: object) => {
      const answer = await shop.as(shop.admin.key, request.replace('…', `/v1/topics/${TOPIC}`), { body })
      assert.ok(answer.status < 300, JSON.stringify(answer.body))
      return answer.body
    }
    await shop.createTopic(TOPIC, { keyIndex: true }, 1)
    const [own, foreign] = [
      { key: 'ada', text: OWN_TEXT },
      { text: FOREIGN_TEXT, headers: { note: FOREIGN_TEXT } },
    ]
    await asAdmin('POST …/batches', { records: [own, { ...foreign, key: FOREIGN_KEY }, foreign, own] })
    await asAdmin('PUT …/groups/mailer', { mode: 'queue' })
    const { delivery } = await asAdmin('POST …/groups/mailer/fetch', {})
    await asAdmin('POST …/groups/mailer/settle', {
      delivery,
      failed: [{ record: '0@1', reason: FOREIGN_TEXT, park: true }],
    })

    const seen = await sweep(
      t,
      shop,
      await shop.token([`read:${TOPIC}/ada`, `produce:${TOPIC}/ada`, 'join:*'], { of: shop.admin }),
    )
    for (const [request, text] of seen) {
      const secrets = [
        FOREIGN_TEXT,
        ...(request.includes(FOREIGN_KEY) || request.includes('keyBase64') ? [] : [FOREIGN_KEY]),
      ]
      if (!request.includes(TOPIC) && !/^frame|whoami/.test(request)) secrets.push(TOPIC)
      for (const secret of secrets.flatMap((each) => [each, btoa(each)]))
        assert.ok(!text.includes(secret), `${request}: ${text}`)
    }
    const readers = [...seen]
      .filter(([, text]) => text.includes(OWN_TEXT))
      .map(([request]) => request.split('?')[0]!)
    const expected =
      'records partitions/0/records partitions/0/records/0 stream events subscribe values values/ada'
    for (const ending of expected.split(' '))
      assert.ok(readers.includes(`get /v1/topics/${TOPIC}/${ending}`), ending)
  })
}
