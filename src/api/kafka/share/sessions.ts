import { CONSUMER_LIMITS } from '../../../services/groups/port/kafka-consumers.ts'
import type { Caller } from '../../service/caller.ts'
import { authorizeMember } from '../../service/groups/kafka-consumers.ts'
import { ShareWorker } from '../../service/groups/share-worker.ts'
import type { KafkaCall } from '../handler.ts'
import { KafkaError } from '../wire/errors.ts'
import type { Request } from '../wire/messages.ts'

export const SESSION_EPOCH = { open: 0, close: -1 } as const
/** The most share sessions per connection. There is normally one, unless a proxy multiplexes several clients. */
const SESSIONS_MAX = 16
const PARTITIONS_MAX = 10_000

export interface ShareSession {
  readonly worker: ShareWorker
  /** The partitions that the client fetches from this broker, by Kafka's topic id. */
  readonly partitions: Map<string, Set<number>>
  /** The epoch that the next request must carry. */
  epoch: number
}

type SessionRequest = Pick<Request<'ShareFetch'>, 'groupId' | 'memberId' | 'shareSessionEpoch'>

/** The share sessions of a connection. */
class ShareSessions {
  readonly byKey = new Map<string, ShareSession>()
  caller: Caller | undefined

  close(): void {
    const how = this.caller?.service.closing.aborted === true ? 'released' : 'abandoned'
    for (const { worker } of this.byKey.values()) void worker.end(how)
  }
}

/** Runs a request in its share session, and checks its epoch. Epoch 0 opens the session first, and -1 closes it afterwards. */
export async function inShareSession<Result>(
  { groupId, memberId, shareSessionEpoch: epoch }: SessionRequest,
  { caller, connection, signal }: KafkaCall,
  run: (session: ShareSession) => Promise<Result>,
): Promise<Result> {
  authorizeMember(caller, groupId ?? '', memberId ?? '')
  // Do not open a session on a closed connection, because nothing would ever clean it up.
  signal.throwIfAborted()
  const sessions = connection.state(ShareSessions)
  const { byKey } = sessions
  const key = JSON.stringify([groupId, memberId])
  sessions.caller = caller
  if (epoch === SESSION_EPOCH.open) {
    if (!byKey.has(key) && byKey.size >= SESSIONS_MAX)
      throw new KafkaError(
        'SHARE_SESSION_LIMIT_REACHED',
        `A connection has at most ${SESSIONS_MAX} share sessions.`,
      )
    // A client that restarts its session keeps its leased records.
    const worker = byKey.get(key)?.worker ?? new ShareWorker(caller, groupId!, `kafka:${memberId}`)
    byKey.set(key, { worker, partitions: new Map(), epoch })
  }
  const session = byKey.get(key)
  if (session === undefined)
    throw new KafkaError(
      'SHARE_SESSION_NOT_FOUND',
      'This connection has no such share session. Open one with epoch 0.',
    )
  if (epoch === SESSION_EPOCH.close)
    try {
      return await run(session)
    } finally {
      byKey.delete(key)
      await session.worker.end('released')
    }
  if (epoch !== session.epoch)
    throw new KafkaError(
      'INVALID_SHARE_SESSION_EPOCH',
      `The share session expects epoch ${session.epoch}, not ${epoch}.`,
    )
  session.epoch = (epoch % (2 ** 31 - 1)) + 1
  return run(session)
}

/** Adds and removes a share session's partitions. A ShareFetch lists only changes, plus partitions that it has acknowledgements for. */
export function updateSession({ partitions, worker }: ShareSession, request: Request<'ShareFetch'>): void {
  const { topicsPerMember } = CONSUMER_LIMITS
  let count = 0
  for (const { topicId, partitions: added } of request.topics)
    for (const { partitionIndex } of added)
      partitions.set(topicId, (partitions.get(topicId) ?? new Set<number>()).add(partitionIndex))
  for (const { topicId, partitions: forgotten } of request.forgottenTopicsData)
    for (const partition of forgotten) partitions.get(topicId)?.delete(partition)
  for (const [topicId, { size }] of partitions) {
    if (size === 0) partitions.delete(topicId)
    count += size
  }
  if (partitions.size <= topicsPerMember && count <= PARTITIONS_MAX) return worker.chargeFor(count)
  partitions.clear()
  const detail = `A share session has at most ${topicsPerMember} topics and ${PARTITIONS_MAX} partitions.`
  throw new KafkaError('INVALID_REQUEST', detail)
}
