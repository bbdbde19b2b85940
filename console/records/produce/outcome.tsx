import type { Problem, Schemas } from '../../api/types.ts'
import { countText, durationText } from '../../ui/format.ts'
import { partitionLink, recordLink, topicLink } from '../../ui/links.ts'
import { ProblemNote } from '../../ui/states.tsx'
import { secondText } from '../../ui/time.ts'

export type Receipt = Schemas['Receipt' | 'ScheduleReceipt'] & {
  readonly status: number
  readonly slot: string | null
  readonly tookMs: number
}

export function ReceiptText({
  topic,
  receipt,
  onLeave,
}: {
  topic: Schemas['Topic']
  receipt: Receipt
  onLeave: () => void
}) {
  if ('schedule' in receipt)
    return (
      <>
        <b>Scheduled for {secondText(receipt.at)}</b>
        <p class="muted">
          {receipt.duplicate
            ? 'An earlier request with the same Idempotency-Key has stored the schedule'
            : receipt.status === 200
              ? 'It has replaced the schedule'
              : 'The name of its schedule is'}{' '}
          <code>{receipt.schedule}</code>.{' '}
          <a href={topicLink(topic.name, { tab: 'schedules' })} onClick={onLeave}>
            Show the schedules
          </a>
        </p>
      </>
    )
  const { partition, offset = 0, duplicate, slot, tookMs } = receipt
  const disks = topic.partitions[partition]?.replicas.length ?? 1
  const holders = disks === 1 ? 'The disk' : `${Math.floor(disks / 2) + 1} of ${disks} disks`
  return (
    <>
      <b>
        {duplicate ? 'Already stored' : 'Stored'} in partition {partition} at offset {countText(offset)}
      </b>
      <p class="muted">
        {duplicate
          ? 'An earlier request had the same Idempotency-Key.'
          : `${holders} had it within ${durationText(tookMs)}.`}{' '}
        {slot !== null && (
          <>
            <a href={partitionLink(topic.name, partition, { slot })}>See how</a> ·{' '}
          </>
        )}
        <a href={recordLink(topic.name, partition, offset)} onClick={onLeave}>
          Show the record
        </a>
      </p>
    </>
  )
}

export function Failure({ problem }: { problem: Problem }) {
  return (
    <>
      <ProblemNote problem={problem} />
      <p>
        {problem.sideEffects === 'none'
          ? 'The record was not stored.'
          : 'The record may have been stored. Send it again without a change, and it is stored only once.'}
      </p>
    </>
  )
}
