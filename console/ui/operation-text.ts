import { plural } from '../../src/base/display/words.ts'
import type { Schemas } from '../api/types.ts'

export function operationText({ kind, broker, topic, partition, keyCount }: Schemas['Operation']): string {
  return {
    'move-replicas': `Moving the replicas of ${topic}/${partition}`,
    'drain-broker': `Draining broker ${broker}`,
    'remove-broker': `Removing broker ${broker}`,
    'repair-broker': `Rebuilding the replicas of broker ${broker}`,
    'replace-store': `Replacing the store of broker ${broker}`,
    'unsafe-recover': 'Recovering from a lost majority',
    'restore-replicas': 'Restoring missing replicas',
    rebalance: 'Rebalancing the brokers',
    erase: keyCount
      ? `Erasing ${plural(keyCount, 'key')} of ${topic}`
      : `Purging what was deleted from ${topic}`,
  }[kind]
}
