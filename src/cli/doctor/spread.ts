import { plural } from '../../base/display/words.ts'
import { machineOf } from '../../base/topic.ts'
import { BROKERS_WANTED } from './cluster.ts'
import { examples, warning, type Finding } from './finding.ts'
import type { BrokerView, PartitionView } from './probe.ts'

/** Warns if a machine runs several brokers and its loss would take more than one replica of a partition. */
export function checkSpread(
  brokers: readonly Pick<BrokerView, 'id' | 'url' | 'failureDomain'>[],
  partitions: readonly PartitionView[],
): readonly Finding[] {
  // `machineOf` wants the internal host, which the API does not show. The public host works too, as a machine's brokers share it.
  const machines = new Map(
    brokers.map(({ id, url, failureDomain = '' }) => [
      id,
      machineOf({ id: Number(id), failureDomain, internalHost: new URL(url).hostname }),
    ]),
  )
  const count = new Set(machines.values()).size
  if (count === brokers.length) return []
  if (count < BROKERS_WANTED) {
    const sentence = `The ${brokers.length} brokers run on ${plural(count, 'machine')}, so the cluster does not tolerate the loss of a machine.`
    return [warning('cluster', sentence, 'Run at least three machines. Until then, take backups.')]
  }
  const crowded = partitions.filter(
    ({ replicas }) => new Set(replicas.map((id) => machines.get(id))).size < Math.min(replicas.length, count),
  )
  if (crowded.length === 0) return []
  const sentence = `${crowded.length} of ${partitions.length} partitions have several replicas on one machine: ${examples(crowded)}.`
  return [warning('topics', sentence, 'Spread them: synod cluster rebalance')]
}
