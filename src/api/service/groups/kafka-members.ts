// The members of Kafka's classic protocol. Each call needs `join` on the group's name.
import { crc32 } from 'node:zlib'
import { turnOf } from '../../../base/pools/holder.ts'
import { SynodError } from '../../../base/errors.ts'
import { SMALL_COST } from '../../../services/access/limits/meter.ts'
import { permits } from '../../../services/access/requirements.ts'
import {
  KAFKA_GROUP_LIMITS,
  type ClassicJoin,
  type ClassicSync,
  type ClassicWait,
  type KafkaClaim,
  type KafkaGroupRef,
  type KafkaMemberId,
} from '../../../services/groups/port/kafka.ts'
import { GROUP_LIMITS } from '../../../services/groups/port/settings.ts'
import { requireWhole } from '../../../services/log/port/copy.ts'
import { checkRecordable } from '../audit.ts'
import type { Caller } from '../caller.ts'
import { checkName, findTopics } from '../topics.ts'

/** Carrying this many bytes to or from a coordinator costs as much as a request. */
const BYTES_PER_REQUEST = 16 * 1024

/** Builds the reference by which calls name a Kafka group. Throws 'invalid-parameter' if the name is not valid. */
export function kafkaGroupRef(caller: Caller, name: string): KafkaGroupRef {
  checkName('group', name)
  checkRecordable(name)
  return { name, holder: caller.meter.holder }
}

/** Like `kafkaGroupRef`, for a change that could undo a later one. It is dropped if the client closes its connection while it waits. */
export function refForChange(caller: Caller, name: string): KafkaGroupRef {
  const holder = { ...caller.meter.holder, checkAwaited: () => caller.checkAwaited() }
  return { ...kafkaGroupRef(caller, name), holder }
}

/** The fields of a request that may create a group. */
export function creationBy({ options, meter }: Caller) {
  return { mayCreate: options.autoCreateGroups, creator: crc32(turnOf(meter.holder)) }
}

/** Charges the caller for data sent to or from a coordinator, and returns its size. */
export function chargeGroupData(caller: Caller, data: object): number {
  const byteCount = Buffer.byteLength(JSON.stringify(data))
  caller.meter.pay('requestsPerSecond', Math.floor(byteCount / BYTES_PER_REQUEST))
  return byteCount
}

/** Joins a classic Kafka group as a member that subscribes to `topics`. Throws 'invalid-field' if the request is too large. */
export async function joinKafkaGroup(
  caller: Caller,
  name: string,
  {
    topics,
    ...profile
  }: Omit<ClassicJoin, 'topicIds' | 'mayCreate'> & { readonly topics: ReadonlySet<string> },
  left: AbortSignal,
) {
  const ref = memberRef(caller, name, { ...profile, topics: [...topics] }, KAFKA_GROUP_LIMITS.memberBytes)
  // Ignore subscribed topics that the caller may not consume. Otherwise its join could take them away from the group's other workers.
  const mayConsume = (topic: string) => permits(caller.principal.grants, 'consume', { topic, group: name })
  const found = await findTopics(caller, new Set([...topics].filter(mayConsume).sort()))
  const existing = [...found.values()].flatMap((topic) => (topic instanceof Error ? [] : [topic]))
  // Reject the join if a subscribed topic is being restored. The broker cannot leave it unassigned, because here the clients assign.
  existing.forEach(requireWhole)
  const topicIds = existing.map(({ id }) => id)
  const join = { ...profile, topicIds, mayCreate: caller.options.autoCreateGroups }
  return waiting(caller, name, left, (wait) => caller.ports.kafkaGroups.join(ref, join, wait))
}

export function syncKafkaGroup(caller: Caller, name: string, sync: ClassicSync, left: AbortSignal) {
  const ref = memberRef(caller, name, sync, KAFKA_GROUP_LIMITS.groupBytes)
  return waiting(caller, name, left, (wait) => caller.ports.kafkaGroups.sync(ref, sync, wait))
}

export function heartbeatInKafkaGroup(caller: Caller, name: string, claim: KafkaClaim) {
  return caller.ports.kafkaGroups.heartbeat(memberRef(caller, name, claim, BYTES_PER_REQUEST), claim)
}

export function leaveKafkaGroup(caller: Caller, name: string, members: readonly KafkaMemberId[]) {
  const ref = memberRef(caller, name, members, KAFKA_GROUP_LIMITS.memberBytes)
  if (members.length > GROUP_LIMITS.membersPerGroup)
    throw new SynodError('invalid-field', `A group has at most ${GROUP_LIMITS.membersPerGroup} members.`)
  return caller.ports.kafkaGroups.leave(ref, members)
}

function memberRef(caller: Caller, name: string, request: object, bytesMax: number): KafkaGroupRef {
  caller.authorize({ rule: 'join', group: name })
  const ref = kafkaGroupRef(caller, name)
  if (chargeGroupData(caller, request) <= bytesMax) return ref
  throw new SynodError('invalid-field', `The request to group '${name}' has more than ${bytesMax} bytes.`)
}

async function waiting<Result extends object>(
  caller: Caller,
  group: string,
  left: AbortSignal,
  run: (wait: ClassicWait) => Promise<Result>,
): Promise<Result> {
  const { signal, release } = caller.interrupt({ rule: 'join', group }, left)
  try {
    const result = await run({ signal, pay: () => caller.meter.pay('requestsPerSecond', SMALL_COST) })
    chargeGroupData(caller, result)
    return result
  } finally {
    release()
  }
}
