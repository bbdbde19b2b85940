import type { IncomingMessage } from 'node:http'
import { SynodError } from '../../../base/errors.ts'
import { freshnessOf, type FreshnessOf } from '../follow/read-level.ts'
import { choice, parseQuery, wholeNumber, type Query } from '../server/request.ts'
import { leaderAddress } from '../server/response.ts'
import { GROUP_MODES } from '../../../services/groups/port/settings.ts'
import { checkMemberName } from '../records/group-fields.ts'
import type { Need } from '../server/credentials.ts'
import { logOf, type GatewayContext } from '../server/context.ts'
import { TopicFollower } from '../../service/read/follower.ts'
import type { FirstUseContext } from '../../service/groups/lookup.ts'
import { resolvePlan } from '../../service/read/start.ts'
import { UNREADABLE_MS_MAX } from '../../service/log-reads.ts'
import { findTarget } from '../follow/target.ts'
import type { Timers } from '../../../base/time/clock.ts'
import { chunkFrames, type FrameStyle } from './batch-frames.ts'
import { Flow } from './socket/flow.ts'
import { FRAME_LIMIT_BYTES_MIN, SERVER_FRAME_BYTES_MAX } from './socket/frame-size.ts'
import { findGroupTarget, type GroupRequest } from '../../service/groups/subscription.ts'
import { simpleGroupFeed } from './groups/simple-group.ts'
import type { SimpleSessionOptions } from './simple-session.ts'

const PATH = /^\/v1\/topics\/([^/]+)\/subscribe$/
const ONLY_WITH_GROUP = ['mode', 'member']
const ONLY_WITHOUT_GROUP = ['partition', 'consistency', 'redirect']
const PARAMETERS = [
  'from',
  'batch',
  'maxBytes',
  'values',
  'ticket',
  ...ONLY_WITHOUT_GROUP,
  'group',
  ...ONLY_WITH_GROUP,
]
const CHUNK_BYTES_MAX = 256 * 1024
const ARRAY_RECORDS_MAX = 1_000

/** A subscription with a resolved start. It holds no resources until its feed is opened. */
type OpenFeed = SimpleSessionOptions['openFeed']

/** The parsed request, before any lookup. */
export interface SubscriptionAddress {
  readonly topicName: string
  readonly partition: string | undefined
  readonly from: string | undefined
  readonly group: GroupRequest | undefined
  readonly style: FrameStyle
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
    group: groupOf(query),
    style: styleOf(query),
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

/** Finds the topic and where to start. Errors: those of `findTarget`, `resolvePlan` and `findGroupTarget`; LeaderRedirect. */
export async function prepareSubscription(
  gateway: GatewayContext,
  address: SubscriptionAddress,
  context: FirstUseContext,
  timers: Timers,
): Promise<OpenFeed> {
  const { ports, options } = gateway
  const { group, style } = address
  if (group !== undefined) {
    const target = await findGroupTarget(context, address, group)
    return (connection, onFailed) => simpleGroupFeed(connection, { gateway, timers, target, style }, onFailed)
  }
  const { topics } = ports
  const log = logOf(context)
  const target = await findTarget(context, { ...address, fallback: 'latest' })
  const asked = { query: address.query, topic: target.topic, partitions: target.plan.keys() }
  const location = leaderAddress(ports, asked, address)
  // WebSocket clients expect a ws: or wss: location.
  if (location !== undefined) throw new LeaderRedirect(location.replace(/^http/, 'ws'))
  const starts = await resolvePlan(context, target, timers, address.freshnessOf)
  const { name } = target.topic
  return (connection) =>
    new Flow({
      follower: new TopicFollower(log, target.topic, starts, {
        account: connection.account,
        ends: undefined,
        bytesMax: CHUNK_BYTES_MAX,
        timers,
        retryForMs: UNREADABLE_MS_MAX,
        topics: target.isWholeTopic ? topics : undefined,
      }),
      connection,
      credit: undefined,
      encode: (chunk) => chunkFrames(name, chunk, style),
      fanOut: options.stages.fanOut,
    })
}

/** Errors: 'not-found', 'malformed-request'. */
export function needOfSubscription({ url = '/' }: IncomingMessage): Need {
  const [, path = '', search] = /^([^?]*)\??(.*)$/s.exec(url)!
  const group = new URLSearchParams(search).get('group') ?? undefined
  return { requirement: group === undefined ? 'read' : 'consume', target: { topic: topicOf(path), group } }
}

function groupOf(query: Query): GroupRequest | undefined {
  const name = query.get('group')
  const misplaced = (name === undefined ? ONLY_WITH_GROUP : ONLY_WITHOUT_GROUP).find(
    (each) => query.get(each) !== undefined,
  )
  if (name === undefined) {
    if (misplaced === undefined) return undefined
    throw new SynodError('invalid-parameter', `'${misplaced}' applies only to a consumer group.`, {
      hint: 'Name the group, for example with &group=billing.',
    })
  }
  if (misplaced !== undefined) {
    throw new SynodError('invalid-parameter', `'group' and '${misplaced}' cannot be combined.`, {
      hint: `Leave out '${misplaced}'. A group assigns the partitions and stores the positions itself.`,
    })
  }
  const member = query.get('member')
  if (member !== undefined) checkMemberName(member)
  return { name, mode: choice(query, 'mode', GROUP_MODES), member }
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
