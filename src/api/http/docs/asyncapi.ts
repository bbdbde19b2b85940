import { VERSION } from '../../../base/version.ts'
import { EVENT_SCHEMAS } from '../feeds/feeds.ts'
import { CLOSE_CODE, CLOSE_REASONS } from '../ws/socket/close-code.ts'
import { SERVER_FRAME_BYTES_MAX } from '../ws/socket/frame-size.ts'
import { CLIENT_FRAMES, frameSchemaName, SERVER_FRAMES } from '../ws/session/session-frames.ts'
import { openapiDocument } from './document.ts'

const REFERENCE = '#/components/schemas/'
/** `$ref`s to all feed event schemas. They go in the extension `x-event-schemas`, because a union type would break client generators. */
const EVENT_REFERENCES = Object.keys(EVENT_SCHEMAS).map((name) => ({ $ref: REFERENCE + name }))

const CLIENT_MESSAGES = [...Object.keys(CLIENT_FRAMES), 'binaryProduce']
const SERVER_MESSAGES = [...Object.keys(SERVER_FRAMES), 'binaryRecords']

/** An example of each client frame, in the order of a session. test/system/examples/api-examples.test.ts sends them. */
const CLIENT_EXAMPLES: Readonly<Record<keyof typeof CLIENT_FRAMES, object>> = {
  subscribe: {
    type: 'subscribe',
    id: '1',
    sid: 'a',
    topic: 'orders',
    from: 'earliest',
    credit: { records: 100, bytes: 1_048_576 },
  },
  produce: { type: 'produce', id: '2', topic: 'orders', records: [{ key: 'ada', value: { amount: 12 } }] },
  credit: { type: 'credit', sid: 'a', records: 50, bytes: 524_288 },
  ping: { type: 'ping', id: '3' },
  seek: { type: 'seek', id: '4', sid: 'a', from: 'latest' },
  unsubscribe: { type: 'unsubscribe', id: '5', sid: 'a' },
  ack: { type: 'ack', id: '6', sid: 'b', positions: [{ partition: 0, nextOffset: 1 }] },
  drain: { type: 'drain', sid: 'b' },
  pause: { type: 'pause', sid: 'b', partitions: [0] },
  release: { type: 'release', sid: 'b', partitions: [{ partition: 0 }] },
  watch: { type: 'watch', id: '8', sid: 'c', feed: 'cluster' },
  auth: { type: 'auth', id: '7', token: 'the-key-or-token' },
}

const SESSION_DESCRIPTION =
  'A session carries many subscriptions and produce requests on one WebSocket. The broker’s first frame is ' +
  '`welcome`. If the session needs credentials and its handshake had none, the client sends `auth` before that. ' +
  'Each frame is an object, named by its `type`. In synod.v1.json a frame is one text message. ' +
  'In synod.v1.bin it is one binary message: the header length (u32, big-endian), the header (the object), ' +
  'then the raw record values. In client frames, an optional field that is null counts as omitted.' +
  ` Clients must accept messages of up to ${SERVER_FRAME_BYTES_MAX} bytes (\`welcome.limits.serverFrameBytes\`).`

function exampleOf(name: string): object {
  const payload = CLIENT_EXAMPLES[name as keyof typeof CLIENT_FRAMES] as object | undefined
  return payload === undefined ? {} : { examples: [{ name, payload }] }
}

/** The AsyncAPI document, built from the schemas that parse the frames. */
export function asyncapiDocument(): object {
  return {
    asyncapi: '3.0.0',
    info: {
      title: 'Synod sessions',
      version: VERSION,
      description: SESSION_DESCRIPTION,
      license: { name: 'Apache-2.0', url: 'https://www.apache.org/licenses/LICENSE-2.0' },
      contact: { name: 'Synod' },
      tags: [{ name: 'records', description: 'Producing and reading' }],
    },
    defaultContentType: 'application/json',
    servers: {
      broker: { host: 'localhost:8080', protocol: 'ws', description: 'Any broker accepts any request.' },
    },
    channels: {
      session: {
        address: '/v1/ws',
        description: `Subprotocol synod.v1.json (the default) or synod.v1.bin.\n\n${closeCodesText()}`,
        messages: Object.fromEntries(
          [...CLIENT_MESSAGES, ...SERVER_MESSAGES].map((name) => [
            name,
            { $ref: `#/components/messages/${name}` },
          ]),
        ),
      },
    },
    operations: {
      clientSends: operation('receive', 'Frames that the client sends.', CLIENT_MESSAGES),
      brokerSends: operation('send', 'Frames that the broker sends.', SERVER_MESSAGES),
    },
    components: {
      messages: Object.fromEntries(
        [...CLIENT_MESSAGES, ...SERVER_MESSAGES].map((name) => [
          name,
          {
            name,
            title: name,
            payload: { $ref: `${REFERENCE}${frameSchemaName(name)}` },
            ...(name === 'events' && { 'x-event-schemas': EVENT_REFERENCES }),
            ...exampleOf(name),
          },
        ]),
      ),
      schemas: schemasOf(
        [...CLIENT_MESSAGES, ...SERVER_MESSAGES].map(frameSchemaName).concat(Object.keys(EVENT_SCHEMAS)),
      ),
    },
  }
}

function closeCodesText(): string {
  const names = Object.keys(CLOSE_CODE) as (keyof typeof CLOSE_CODE)[]
  const lines = names.map((name) => `- ${CLOSE_CODE[name]}: ${CLOSE_REASONS[name]}`)
  const ranges =
    'After any code from 4100 to 4199, reconnect with backoff. After 4500 to 4599, do not reconnect.'
  return `Close codes:\n${lines.join('\n')}\n\n${ranges}`
}

function operation(action: 'send' | 'receive', description: string, names: readonly string[]): object {
  return {
    action,
    summary: description,
    description,
    channel: { $ref: '#/channels/session' },
    messages: names.map((name) => ({ $ref: `#/channels/session/messages/${name}` })),
  }
}

/** The named schemas, and all schemas that they reference. */
function schemasOf(roots: readonly string[]): Record<string, unknown> {
  const { components } = openapiDocument([]) as { components: { schemas: Record<string, unknown> } }
  const found = new Map<string, unknown>()
  const waiting = [...roots]
  for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
    if (found.has(name)) continue
    const schema = components.schemas[name]
    found.set(name, schema)
    const references = JSON.stringify(schema).matchAll(/"#\/components\/schemas\/([A-Za-z]+)"/g)
    waiting.push(...[...references].map((reference) => reference[1] ?? ''))
  }
  return Object.fromEntries([...found].sort(([left], [right]) => (left < right ? -1 : 1)))
}
