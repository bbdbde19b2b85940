import type { BrokerConfig } from '../../../../src/broker/config/config.ts'
import { MEMORY_BYTES_MIN, memoryShares } from '../../../../src/broker/config/memory.ts'
import type { BrokerId } from '../../../../src/base/ids.ts'
import { testConfig } from '../../../support/test-broker.ts'
import type { BrokersContext } from '../context.ts'

export const ARCHIVE_UPLOAD_MS = 2_000

export function brokerConfig(
  { swarm }: Pick<BrokersContext, 'swarm'>,
  id: BrokerId,
  seeds: readonly BrokerId[],
): BrokerConfig {
  return {
    ...testConfig(id, seeds),
    produceTimeoutMs: swarm.produceTimeoutMs,
    groupShards: swarm.groupShards,
    heartbeatMs: swarm.heartbeatMs,
    suspectMs: swarm.suspectMs,
    // The simulator starts scrubs itself.
    scrubIntervalMs: 0,
    leaderBalance: 'on',
    webhooks: { allow: ['loopback'] },
    upgrade: { hold: false, delayMs: 600_000 },
    overrides: {
      checkpointEntries: swarm.checkpointEntries,
      balance: swarm.balance,
      groupIdleMs: 10_000,
      transactionSweepMs: 500,
      archiveUploadMs: ARCHIVE_UPLOAD_MS,
    },
    memory: {
      ...memoryShares(MEMORY_BYTES_MIN),
      batchCacheBytes: swarm.batchCacheBytes,
      archiveCacheBytes: swarm.batchCacheBytes,
      appendQueueBytesMax: swarm.appendQueueBytesMax,
    },
  }
}
