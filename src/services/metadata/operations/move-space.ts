import { hasCode, SynodError } from '../../../base/errors.ts'
import type { BrokerId } from '../../../base/ids.ts'
import type { PartitionPlacement } from '../../../base/topic.ts'
import type { DiskReservations } from '../../../replication/routing/disk-reservations.ts'
import type { Inspector, PaxosGroupState } from '../../../replication/routing/inspect.ts'

export interface MoveSpaceParts {
  readonly inspector: Pick<Inspector, 'leaderState' | 'at'>
  readonly reservations: Pick<DiskReservations, 'reserve'>
}

/** Reserves disk space for a partition on the brokers that a move would add to it. Error: 'not-enough-brokers'. */
export async function reserveMove(
  { inspector, reservations }: MoveSpaceParts,
  topic: string,
  placement: PartitionPlacement,
  target: readonly BrokerId[],
): Promise<void> {
  const added = target.filter((broker) => !placement.replicas.includes(broker))
  // Reserve nothing if the partition has no leader, because nothing can be copied yet.
  const bytes = added.length === 0 ? 0 : ((await inspector.leaderState(placement))?.sizeBytes ?? 0)
  if (bytes === 0) return
  await reservations
    .reserve(added, { name: nameOf(placement), bytes, stage: 'new' })
    .catch((error: unknown) => {
      if (!hasCode(error, 'disk-full')) throw error
      const detail = `Partition ${placement.partition} of '${topic}' cannot move. ${error.message}`
      throw new SynodError('not-enough-brokers', detail, { hint: error.hint })
    })
}

/** Renews the reservation at each learner, with what it has yet to copy. Error: 'disk-full'. */
export async function renewMove(
  { inspector, reservations }: MoveSpaceParts,
  placement: PartitionPlacement,
  leader: PaxosGroupState,
): Promise<void> {
  for (const learner of placement.learners) {
    const copiedBytes = (await inspector.at(learner, placement.group))?.sizeBytes ?? 0
    const bytes = Math.max(0, leader.sizeBytes - copiedBytes)
    await reservations.reserve([learner], { name: nameOf(placement), bytes, stage: 'begun' })
  }
}

/** Releases the reserved disk space once the learners have caught up. The reservation of a cancelled move simply expires. */
export function releaseMove({ reservations }: MoveSpaceParts, placement: PartitionPlacement): Promise<void> {
  return reservations.reserve(placement.learners, { name: nameOf(placement), bytes: 0, stage: 'begun' })
}

function nameOf({ group }: PartitionPlacement): string {
  return `move ${group}`
}
