import type { IncomingHttpHeaders } from 'node:http'

import { invalidParameter } from '../../../base/errors.ts'
import { isDenial } from '../../service/audit.ts'
import type { Caller } from '../../service/caller.ts'
import { findGroupTarget, type GroupTarget } from '../../service/groups/lookup.ts'
import { GroupSubscription } from '../../service/groups/subscription.ts'
import { CREDIT_MAX } from '../../service/read/credit.ts'
import { findTarget, resolveStart, type ReadStart } from '../../service/read/start.ts'
import { TopicSubscription } from '../../service/read/subscription.ts'
import { freshnessOf, selectionIn, targetRequest } from '../api/parameters.ts'
import { OLDER_HEADER } from '../api/responses.ts'
import { inputReader, listNamesOf, queryNamesOf, type RouteInput } from '../api/validation.ts'
import type { RequestContext } from '../server/context.ts'
import { describeError, reportSafely } from '../server/rejection.ts'
import { parseQuery } from '../server/request.ts'
import { leaderAddress } from '../server/response.ts'
import { chunkFrames, uncachedFrames, type FrameStyle } from './batch-frames.ts'
import { SUBSCRIBE_ROUTE } from './endpoints.ts'
import { CLOSE_CODE, closeCodeOf } from './socket/close-code.ts'
import type { WebSocketConnection } from './socket/connection.ts'
import { Flow } from './socket/flow.ts'
import { textFrame } from './socket/frame.ts'
import { GroupSocket, Pings, type GroupOutput } from './socket/group-socket.ts'
import type { ServedSocket } from './socket/subscribers.ts'

const CHUNK_BYTES_MAX = 256 * 1024
/** A consumer group's subscriber is pinged after this many records. Its pong counts as the ack for all records sent before the ping. */
const RECORDS_PER_PING = 10
const ONLY_WITH_GROUP = ['mode', 'member'] as const
const ONLY_WITHOUT_GROUP = ['partition', 'until', 'consistency', 'redirect'] as const

const PARAMETERS = queryNamesOf(SUBSCRIBE_ROUTE)
const LISTS = listNamesOf(SUBSCRIBE_ROUTE)
const readInput = inputReader(SUBSCRIBE_ROUTE)
type SubscribeQuery = RouteInput<typeof SUBSCRIBE_ROUTE>['query']

/** The source of a simple subscription's records. */
interface RecordSource {
  /** Starts sending. A rejection ends the subscription. */
  run(): Promise<void>
  stop(): void
  /** Cleans up after the socket has closed. Never rejects. */
  end?(): Promise<void>
}

type OpenSource = (connection: WebSocketConnection, fail: (error: unknown) => void) => RecordSource

/** Thrown to redirect a handshake to the leader, if the client asked for redirects. */
export class LeaderRedirect extends Error {
  override readonly name = 'LeaderRedirect'
  readonly location: string

  constructor(location: string) {
    super(`Another broker leads: ${location}`)
    this.location = location
  }
}

/**
 * Validates the handshake, and looks up the topic and the start position or group. Returns a function that creates the subscription; no
 * resources are held until then. Throws for invalid parameters or a failed lookup, and LeaderRedirect to redirect. It may add to
 * `responseHeaders`.
 */
export async function prepareSubscription(
  context: RequestContext,
  topicName: string,
  requestHeaders: IncomingHttpHeaders,
  responseHeaders: Record<string, string>,
): Promise<(connection: WebSocketConnection) => ServedSocket> {
  const { query, headers } = readInput(
    [topicName],
    parseQuery(context.search, PARAMETERS, LISTS),
    requestHeaders,
  )
  checkGroupParameters(query)
  const style = styleOf(query)
  const { group, mode, member, from } = query
  if (group !== undefined) {
    const selection = selectionIn(query)
    const target = await findGroupTarget(context, { topic: topicName, group, mode, member, from, selection })
    return (connection) => new SimpleSubscription(context, connection, groupSource(context, target, style))
  }
  const target = await findTarget(context, targetRequest(topicName, query, 'latest'))
  const location = leaderAddress(context, query, target.topic, target.plan.keys())
  // WebSocket clients expect a ws: or wss: location.
  if (location !== undefined) throw new LeaderRedirect(location.replace(/^http/, 'ws'))
  const start = await resolveStart(context, target, freshnessOf(query, headers))
  if (start.olderMayExist) responseHeaders[OLDER_HEADER] = 'true'
  return (connection) => new SimpleSubscription(context, connection, topicSource(context, start, style))
}

function checkGroupParameters(query: SubscribeQuery): void {
  const hasGroup = query.group !== undefined
  const misplaced = (hasGroup ? ONLY_WITHOUT_GROUP : ONLY_WITH_GROUP).find(
    (name) => query[name] !== undefined,
  )
  if (misplaced === undefined) return
  throw hasGroup
    ? invalidParameter(
        `'group' and '${misplaced}' cannot be combined.`,
        `Leave out '${misplaced}'. A group assigns the partitions and stores the positions itself.`,
      )
    : invalidParameter(
        `'${misplaced}' applies only to a consumer group.`,
        'Name the group, for example with &group=billing.',
      )
}

function styleOf({ batch: batchMax, maxBytes: bytesMax, values }: SubscribeQuery): FrameStyle {
  if ((batchMax ?? bytesMax) !== undefined && values !== undefined) {
    throw invalidParameter(
      `${batchMax === undefined ? 'maxBytes' : 'batch'} and values=only cannot be combined: a value may be any bytes.`,
      'Leave one of the two out.',
    )
  }
  if (batchMax !== undefined) return { kind: 'arrays', batchMax, bytesMax }
  return values === undefined ? { kind: 'records', bytesMax } : { kind: 'values' }
}

function topicSource(caller: Caller, start: ReadStart, style: FrameStyle): OpenSource {
  const { name } = start.topic
  return (connection, onRevoked) =>
    new Flow({
      subscription: new TopicSubscription(caller, start, {
        bytesMax: CHUNK_BYTES_MAX,
        givesUp: true,
        onRevoked,
      }),
      connection,
      credit: undefined,
      encode: (chunk) => chunkFrames(name, chunk, style),
      onEnd: (reason) => connection.close(CLOSE_CODE.COMPLETE, reason),
      fanOut: caller.options.stages.fanOut,
    })
}

/** Feeds a plain subscription socket from a consumer group. Acks are automatic, credit is unlimited, and only records are sent. */
function groupSource(caller: Caller, target: GroupTarget, style: FrameStyle): OpenSource {
  const encode: GroupOutput['encode'] = (records, { source, fence }) => {
    const framed = records.map(({ attempt, term, ...rest }) => ({
      ...rest,
      members: { attempt, source, fence, term },
    }))
    return [uncachedFrames(target.group.topic.name, framed, style)]
  }
  return (connection, fail) => {
    const recordsPerPing = style.kind === 'arrays' ? style.batchMax : RECORDS_PER_PING
    const pings = new Pings(connection, caller.options.timers)
    const link = new GroupSocket(connection, pings, { recordsPerPing, encode, report: () => {}, fail })
    const credit = { records: CREDIT_MAX, bytes: CREDIT_MAX }
    const subscription = new GroupSubscription(caller, link, { credit, isAutoAck: true })
    return {
      run: () => subscription.join(target),
      stop: () => subscription.stop(),
      // Leave the group even if the socket broke: the client never learns its generated member id, so it could not rejoin under it.
      end: () => subscription.end(caller.service.closing.aborted ? 'release' : 'leave'),
    }
  }
}

/** A WebSocket that carries one subscription, without credit-based flow control. Records are sent as fast as the client reads them. */
class SimpleSubscription implements ServedSocket {
  readonly #context: RequestContext
  readonly #connection: WebSocketConnection
  readonly #openSource: OpenSource
  #source: RecordSource | undefined

  constructor(context: RequestContext, connection: WebSocketConnection, openSource: OpenSource) {
    this.#context = context
    this.#connection = connection
    this.#openSource = openSource
    connection.account.onEvicted = (error) => {
      this.#fail(error)
      connection.evict()
    }
  }

  async run(): Promise<void> {
    const closed = this.#connection.closed()
    const fail = (error: unknown): void => this.#fail(error)
    let closeStream: (() => void) | undefined
    try {
      closeStream = this.#context.meter.openStream()
      this.#source = this.#openSource(this.#connection, fail)
      this.#source.run().catch(fail)
    } catch (error) {
      fail(error)
    }
    await closed
    closeStream?.()
    this.#source?.stop()
    await this.#source?.end?.()
  }

  sweep(nowMs: number): void {
    this.#connection.sweep(nowMs)
  }

  announceClose(): boolean {
    return false
  }

  close(code: number, reason: string): void {
    this.#source?.stop()
    this.#connection.close(code, reason)
  }

  terminate(): void {
    this.#connection.terminate()
  }

  /** Sends a final frame {"problem": …} and closes the socket. */
  #fail(error: unknown): void {
    if (this.#connection.isOpen)
      reportSafely(
        this.#context,
        () => this.terminate(),
        () => {
          const problem = describeError(this.#context, error)
          this.#connection.write([textFrame(JSON.stringify({ problem }))])
          this.close(closeCodeOf(error), problem.code)
        },
      )
    // If the client has lost its right, leave its consumer group now. It might ignore the close frame, and keep its partitions or records.
    if (isDenial(error)) void this.#source?.end?.()
  }
}
