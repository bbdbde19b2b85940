import { SynodError } from '../../../errors.ts'
import type { Topic } from '../../../types/topic.ts'
import type { Ports } from '../../ports.ts'
import { resolveCursor, resolvePlan } from '../../follow/resolve-plan.ts'
import { CURSOR_PREFIX } from '../../follow/start-position.ts'
import { findTarget } from '../../follow/target.ts'
import type { Timers } from '../../../time/clock.ts'

/** Where a subscription begins. */
export interface SessionStart {
  readonly topic: Topic
  readonly isWholeTopic: boolean
  readonly starts: ReadonlyMap<number, number>
  /** Records after the cursor that have been trimmed. */
  readonly lostCount: number
}

export interface StartRequest {
  readonly topicName: string
  readonly partitions: readonly number[] | undefined
  readonly from: string | undefined
  readonly cursor: string | undefined
  readonly host: string
}

export interface StartPorts {
  readonly ports: Pick<Ports, 'log' | 'topics'>
  readonly timers: Timers
}

/**
 * Finds the topic and the first offset of each partition. A trimmed explicit offset is an error. A trimmed cursor is
 * not: the reader learns how many records it lost, and continues. Errors: those of `findTarget` and `resolvePlan`.
 */
export async function findStart({ ports, timers }: StartPorts, request: StartRequest): Promise<SessionStart> {
  const { cursor, from } = request
  if (cursor !== undefined && from !== undefined)
    throw new SynodError('invalid-field', 'The frame has both `from` and `cursor`.', {
      hint: 'Give one of the two.',
    })
  const target = await findTarget(ports.topics, {
    topicName: request.topicName,
    partition: undefined,
    partitions: request.partitions,
    from: cursor === undefined ? from : `${CURSOR_PREFIX}${cursor}`,
    fallback: 'latest',
    host: request.host,
  })
  const { topic, plan, isWholeTopic } = target
  const canLose = cursor !== undefined || from?.startsWith(CURSOR_PREFIX) === true
  const found = canLose
    ? await resolveCursor(ports.log, topic, plan, timers)
    : { starts: await resolvePlan(ports.log, topic, plan, timers), lostCount: 0 }
  return { topic, isWholeTopic, ...found }
}
