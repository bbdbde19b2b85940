import type { IncomingMessage } from 'node:http'
import { SynodError } from '../../errors.ts'
import { freshnessOf, type FreshnessOf } from '../follow/read-level.ts'
import { choice, parseQuery, wholeNumber, type Query } from '../server/request.ts'
import { leaderAddress } from '../server/response.ts'
import type { Ports } from '../ports.ts'
import { TopicFollower } from '../follow/follow.ts'
import { resolvePlan } from '../follow/resolve-plan.ts'
import { UNREADABLE_MS_MAX } from '../follow/retry.ts'
import { findTarget } from '../follow/target.ts'
import type { Timers } from '../../time/clock.ts'
import type { FrameStyle } from './batch-frames.ts'
import { FRAME_LIMIT_BYTES_MIN, SERVER_FRAME_BYTES_MAX } from './frame-size.ts'

const PATH = /^\/v1\/topics\/([^/]+)\/subscribe$/
const PARAMETERS = ['from', 'partition', 'batch', 'maxBytes', 'values', 'consistency', 'redirect']
const CHUNK_BYTES_MAX = 256 * 1024
const ARRAY_RECORDS_MAX = 1_000

/** A subscription with a resolved start. The caller must stop its follower. */
export interface Subscription {
  readonly follower: TopicFollower
  readonly topicName: string
  readonly style: FrameStyle
}

/** The parsed request, before any lookup. */
export interface SubscriptionAddress {
  readonly topicName: string
  readonly partition: string | undefined
  readonly from: string | undefined
  readonly style: FrameStyle
  readonly host: string
  /** Applies to the start position only. */
  readonly freshnessOf: FreshnessOf
  readonly query: Query
  readonly path: string
  readonly search: string
}

/** Errors: 'not-found', 'malformed-request', 'unknown-parameter', 'invalid-parameter'. */
export function readAddress(request: IncomingMessage): SubscriptionAddress {
  const url = request.url ?? '/'
  const mark = url.indexOf('?')
  const path = mark === -1 ? url : url.slice(0, mark)
  const search = mark === -1 ? '' : url.slice(mark + 1)
  const topicName = topicOf(path)
  const query = parseQuery(search, PARAMETERS)
  return {
    topicName,
    partition: query.get('partition'),
    from: query.get('from'),
    style: styleOf(query),
    host: request.headers.host ?? 'localhost',
    freshnessOf: freshnessOf(request, query),
    query,
    path,
    search,
  }
}

/** Thrown to redirect a handshake to the leader, if the client asked for redirects. */
export class LeaderRedirect extends Error {
  override readonly name = 'LeaderRedirect'
  readonly location: string

  constructor(location: string) {
    super(`Another broker leads: ${location}`)
    this.location = location
  }
}

/** Finds the topic and where to start. Errors: those of `findTarget` and `resolvePlan`; LeaderRedirect. */
export async function prepareSubscription(
  ports: Pick<Ports, 'log' | 'topics' | 'cluster'>,
  address: SubscriptionAddress,
  timers: Timers,
): Promise<Subscription> {
  const { log, topics } = ports
  const target = await findTarget(topics, { ...address, fallback: 'latest' })
  const asked = { query: address.query, topic: target.topic, partitions: target.plan.keys() }
  const location = leaderAddress(ports, asked, address)
  // WebSocket clients expect a ws: or wss: location.
  if (location !== undefined) throw new LeaderRedirect(location.replace(/^http/, 'ws'))
  const starts = await resolvePlan(log, target, timers, address.freshnessOf)
  const follower = new TopicFollower(log, target.topic, starts, {
    ends: undefined,
    bytesMax: CHUNK_BYTES_MAX,
    timers,
    retryForMs: UNREADABLE_MS_MAX,
    findTopic: target.isWholeTopic ? (name) => topics.find(name) : undefined,
  })
  return { follower, topicName: target.topic.name, style: address.style }
}

function topicOf(path: string): string {
  const encoded = PATH.exec(path)?.[1]
  if (encoded === undefined) {
    throw new SynodError('not-found', `There is no WebSocket at '${path.slice(0, 200)}'.`, {
      hint: 'Subscribe at /v1/topics/{topic}/subscribe.',
    })
  }
  try {
    return decodeURIComponent(encoded)
  } catch (cause) {
    throw new SynodError('malformed-request', `'${encoded.slice(0, 200)}' is not percent-encoded UTF-8.`, {
      hint: 'Write a plain percent sign as %25.',
      cause,
    })
  }
}

function styleOf(query: Query): FrameStyle {
  const batchMax = wholeNumber(query, 'batch', { min: 1, max: ARRAY_RECORDS_MAX })
  const bytesMax = wholeNumber(query, 'maxBytes', { min: FRAME_LIMIT_BYTES_MIN, max: SERVER_FRAME_BYTES_MAX })
  const values = choice(query, 'values', ['only'])
  if ((batchMax ?? bytesMax) !== undefined && values !== undefined) {
    throw new SynodError(
      'invalid-parameter',
      `${batchMax === undefined ? 'maxBytes' : 'batch'} and values=only cannot be combined: a value may be any bytes.`,
      { hint: 'Leave one of the two out.' },
    )
  }
  if (batchMax !== undefined) return { kind: 'arrays', batchMax, bytesMax }
  return values === undefined ? { kind: 'records', bytesMax } : { kind: 'values' }
}
