import type { Schemas } from '../api/types.ts'
import { clusterNowMs } from '../ui/clock.ts'
import { transactionsLink } from '../ui/links.ts'
import { heldBackText } from './transaction-text.ts'

/** Says that a transaction keeps records of these partitions from their readers. Hidden unless it has done so for a while. */
export function HeldBackNote({
  topic,
  partitions,
}: {
  topic: string
  partitions: readonly Schemas['Partition'][]
}) {
  const text = heldBackText(partitions, clusterNowMs())
  return text === undefined ? null : (
    <div class="note attention held-back">
      <p>
        <b>{text}</b> <a href={transactionsLink(topic)}>Show open transactions</a>
      </p>
    </div>
  )
}
