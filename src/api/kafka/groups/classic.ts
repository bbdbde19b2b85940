// The handlers of Kafka's classic group protocol: JoinGroup, SyncGroup, Heartbeat and LeaveGroup.
import { randomUUID } from 'node:crypto'
import { MalformedBytesError } from '../../../base/codec/bytes.ts'
import { KAFKA_GROUP_LIMITS, type KafkaMemberId } from '../../../services/groups/port/kafka.ts'
import {
  heartbeatInKafkaGroup,
  joinKafkaGroup,
  leaveKafkaGroup,
  syncKafkaGroup,
} from '../../service/groups/kafka-members.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { structCodec } from '../wire/codec.ts'
import { WireReader } from '../wire/cursors.ts'
import { KAFKA_ERROR, KafkaError } from '../wire/errors.ts'
import type { Request } from '../wire/messages.ts'
import { checkGroupId, unlessRejected } from './group-calls.ts'

/** From this JoinGroup version on, a new member gets MEMBER_ID_REQUIRED with its id first, so that a retry cannot add it twice. */
const ID_REQUIRED_VERSION = 4
const NULLABLE_PROTOCOL_VERSION = 7
const SKIP_ASSIGNMENT_VERSION = 9
const CLIENT_ID_CHARS_MAX = 100
const SUBSCRIBED_TOPICS_MAX = 10_000
const PENDING_IDS_MAX = 32

/** The prefix that all versions of a consumer's JoinGroup metadata share: a version and the subscribed topics. */
const SUBSCRIPTION = structCodec(
  [
    ['version', 'int16', 0, 0],
    ['topics', { of: 'string' }, 0, 0],
  ],
  { version: 0, isFlexible: false },
)

/** Member ids issued with MEMBER_ID_REQUIRED on this connection that have not joined yet. A client that reconnects gets a new one. */
class PendingIds {
  #ids: readonly string[] = []

  add(id: string): void {
    this.#ids = [...this.#ids, id].slice(-PENDING_IDS_MAX)
  }

  take(id: string): boolean {
    const { length } = this.#ids
    this.#ids = this.#ids.filter((each) => each !== id)
    return this.#ids.length < length
  }
}

export function kafkaMemberOf(request: { memberId: string; groupInstanceId: string | null }): KafkaMemberId {
  return { member: request.memberId, instance: request.groupInstanceId ?? undefined }
}

/** The topics that a joining consumer subscribes to. Empty for other protocol types, such as Connect's, whose metadata is opaque. */
function subscribedTopics({ protocolType, protocols }: Request<'JoinGroup'>): Set<string> {
  if (protocolType !== 'consumer') return new Set()
  try {
    const reader = new WireReader(protocols[0]!.metadata, SUBSCRIBED_TOPICS_MAX)
    return new Set((SUBSCRIPTION.read(reader) as { topics: string[] }).topics)
  } catch (error) {
    if (error instanceof MalformedBytesError) return new Set()
    throw error
  }
}

function checkJoin({ groupId, sessionTimeoutMs, protocolType, protocols }: Request<'JoinGroup'>): void {
  const { sessionMsMin, sessionMsMax, protocolsPerMember } = KAFKA_GROUP_LIMITS
  checkGroupId(groupId)
  if (sessionTimeoutMs < sessionMsMin || sessionTimeoutMs > sessionMsMax)
    throw new KafkaError('INVALID_SESSION_TIMEOUT', `It must be between ${sessionMsMin} and ${sessionMsMax}.`)
  if (protocolType === '' || protocols.length === 0 || protocols.length > protocolsPerMember)
    throw new KafkaError('INCONSISTENT_GROUP_PROTOCOL', `Name 1 to ${protocolsPerMember} protocols.`)
}

/** Rejects an oversized request before its metadata is converted to base64. The group service checks the exact size later. */
function checkSize({ byteCount }: KafkaCall): void {
  if (byteCount > KAFKA_GROUP_LIMITS.groupBytes)
    throw new KafkaError('INVALID_REQUEST', 'The request is too large.')
}

function notJoined(errorCode: number, memberId: string, { version }: KafkaCall) {
  return { errorCode, memberId, protocolName: version < NULLABLE_PROTOCOL_VERSION ? '' : null }
}

const joinGroup = kafkaApi('JoinGroup', {
  scope: 'group',
  async handle(request, call) {
    const { groupId, memberId, groupInstanceId, sessionTimeoutMs, rebalanceTimeoutMs } = request
    const { caller, version } = call
    caller.authorize({ rule: 'join', group: groupId })
    checkJoin(request)
    checkSize(call)
    const clientId = call.clientId.slice(0, CLIENT_ID_CHARS_MAX)
    const member = memberId || `${groupInstanceId?.slice(0, CLIENT_ID_CHARS_MAX) ?? clientId}-${randomUUID()}`
    const pending = call.connection.state(PendingIds)
    if (memberId === '' && groupInstanceId === null && version >= ID_REQUIRED_VERSION) {
      pending.add(member)
      return notJoined(KAFKA_ERROR.MEMBER_ID_REQUIRED, member, call)
    }
    const join = {
      ...kafkaMemberOf(request),
      member,
      isNew: memberId === '' || pending.take(member),
      clientId,
      clientHost: `/${caller.address}`,
      sessionMs: sessionTimeoutMs,
      rebalanceMs: rebalanceTimeoutMs < 0 ? sessionTimeoutMs : rebalanceTimeoutMs,
      protocolType: request.protocolType,
      protocols: request.protocols.map(({ name, metadata }) => [name, metadata.toString('base64')] as const),
      topics: subscribedTopics(request),
    }
    const joined = unlessRejected(await joinKafkaGroup(caller, groupId, join, call.signal))
    const skipAssignment = joined.isAssigned && joined.leader === member
    // If the generation already has its assignment (a static member has rejoined), the group leader must not compute another. Older
    // JoinGroup versions lack `skipAssignment`, so such a leader gets a follower's response.
    const isHidden = skipAssignment && version < SKIP_ASSIGNMENT_VERSION
    return {
      generationId: joined.generation,
      protocolType: joined.protocolType,
      protocolName: joined.protocol,
      leader: isHidden ? `former-${member}` : joined.leader,
      skipAssignment,
      memberId: member,
      members: (isHidden ? [] : joined.members).map((each) => ({
        memberId: each.member,
        groupInstanceId: each.instance ?? null,
        metadata: Buffer.from(each.metadata, 'base64'),
      })),
    }
  },
  reject: ({ memberId }, { errorCode }, call) => notJoined(errorCode, memberId, call),
})

const syncGroup = kafkaApi('SyncGroup', {
  scope: 'group',
  async handle(request, call) {
    checkSize(call)
    const sync = {
      ...kafkaMemberOf(request),
      generation: request.generationId,
      protocolType: request.protocolType ?? undefined,
      protocol: request.protocolName ?? undefined,
      assignments: request.assignments.map(
        ({ memberId, assignment }) => [memberId, assignment.toString('base64')] as const,
      ),
    }
    const { protocolType, protocol, assignment } = unlessRejected(
      await syncKafkaGroup(call.caller, checkGroupId(request.groupId), sync, call.signal),
    )
    return { protocolType, protocolName: protocol, assignment: Buffer.from(assignment, 'base64') }
  },
  reject: (_request, failure) => failure,
})

const heartbeat = kafkaApi('Heartbeat', {
  scope: 'group',
  async handle(request, { caller }) {
    const claim = { ...kafkaMemberOf(request), generation: request.generationId }
    unlessRejected(await heartbeatInKafkaGroup(caller, checkGroupId(request.groupId), claim))
    return {}
  },
  reject: (_request, failure) => failure,
})

const leaveGroup = kafkaApi('LeaveGroup', {
  scope: 'group',
  async handle({ groupId, memberId, members }, call) {
    checkSize(call)
    const isBatch = call.version >= 3
    const leaving = isBatch ? members : [{ memberId, groupInstanceId: null }]
    const answers = await leaveKafkaGroup(call.caller, checkGroupId(groupId), leaving.map(kafkaMemberOf))
    const codes = answers.map((answer) => (answer === null ? 0 : KAFKA_ERROR[answer.rejected]))
    if (!isBatch) return { errorCode: codes[0] }
    return { members: members.map((member, index) => ({ ...member, errorCode: codes[index] })) }
  },
  reject: (_request, failure) => failure,
})

export const CLASSIC_APIS = [joinGroup, syncGroup, heartbeat, leaveGroup]
