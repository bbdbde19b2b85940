// Helpers shared by the handlers of the group APIs.
import { SynodError } from '../../../base/errors.ts'
import { isKafkaRejection, type KafkaRejection } from '../../../services/groups/port/kafka.ts'
import { GROUP_NAME_HINT, isGroupName } from '../../../services/groups/port/name.ts'
import { eachItem } from '../admin/each-item.ts'
import type { KafkaCall } from '../handler.ts'
import { KafkaError, type KafkaFailure } from '../wire/errors.ts'

/** Once a response reaches this size, the remaining groups get an error that clients retry. */
const RESPONSE_BYTES_MAX = 16 * 1024 * 1024

const MESSAGES: Partial<Record<KafkaRejection['rejected'], string>> = {
  GROUP_ID_NOT_FOUND: 'There is no such group.',
  FENCED_MEMBER_EPOCH: 'The member has lost its partitions. It must give them up and join again.',
  UNRELEASED_INSTANCE_ID:
    'Another consumer uses this group.instance.id. Stop it, or wait until its session ends.',
  NON_EMPTY_GROUP: 'The group has members, or workers that hold records. Stop them first.',
}

export function checkGroupId(groupId: string): string {
  if (isGroupName(groupId)) return groupId
  throw new KafkaError('INVALID_GROUP_ID', GROUP_NAME_HINT)
}

/** Returns the result, or throws a rejection as the Kafka error of the same name. */
export function unlessRejected<Result extends object>(result: Result | KafkaRejection): Result {
  if (isKafkaRejection(result))
    throw new KafkaError(result.rejected, result.detail ?? MESSAGES[result.rejected] ?? '')
  return result
}

/** Runs `answer` once for each distinct group in a request. Each group after the first counts as a request against the rate limit. */
export async function answerGroups<Asked, Answer extends object>(
  call: KafkaCall,
  asked: readonly (readonly [groupId: string, Asked])[],
  answer: (groupId: string, asked: Asked) => Promise<Answer>,
  reject: (groupId: string, failure: KafkaFailure, asked: Asked) => Answer,
): Promise<Answer[]> {
  const distinct = new Map(asked)
  let [count, byteCount] = [0, 0]
  const results = await eachItem(call, [...distinct.keys()], String, async (groupId) => {
    if (count++ > 0) call.caller.meter.pay('requestsPerSecond', 1)
    if (byteCount > RESPONSE_BYTES_MAX) throw new SynodError('overloaded', 'Ask for fewer groups at once.')
    const value = await answer(checkGroupId(groupId), distinct.get(groupId)!)
    if (distinct.size > 1) byteCount += sizeOf(value)
    return { value }
  })
  return results.map(
    ([groupId, result]) => result.value ?? reject(groupId, result as KafkaFailure, distinct.get(groupId)!),
  )
}

/** The approximate memory of a part of a response, in bytes. */
function sizeOf(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length
  if (typeof value !== 'object' || value === null) return 8
  return Object.values(value).reduce((sum: number, each) => sum + sizeOf(each), 16)
}
