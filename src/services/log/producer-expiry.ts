import { ignoreExpected } from '../../base/errors.ts'
import type { BackgroundTask } from '../../base/time/background-task.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import { Partition } from './replica/partition.ts'
import { trustedInMs } from './retention/checkpoint-ages.ts'

const CHECK_MS_MAX = 10 * 60_000
const PROPOSE_TIMEOUT_MS = 5_000

interface Given {
  readonly config: {
    readonly kafka: { readonly port?: number | undefined; readonly producerIdExpiryMs: number }
  }
}

/** Makes the partitions that this broker leads forget idle Kafka producers. Each start of a Kafka client takes a new producer id. */
export function producerExpiryService(node: Node, { config: { kafka } }: Given) {
  return () => {
    const task = kafka.port === undefined ? undefined : startExpiry(node, kafka.producerIdExpiryMs)
    return { ports: {}, provides: {}, stop: () => task?.stop() } satisfies RunningService
  }
}

function startExpiry({ tasks, registry, time }: Node, expiryMs: number): BackgroundTask {
  const checkMs = Math.min(CHECK_MS_MAX, expiryMs / 2)
  const task = tasks.add({
    subject: () => 'The expiry of idle Kafka producers',
    async run() {
      for (const partition of [...registry.partitions()])
        if (partition instanceof Partition && partition.replica.isLeader && trustedInMs(time, expiryMs) <= 0)
          await partition.forgetProducers(time.nowMs() - expiryMs, PROPOSE_TIMEOUT_MS)?.catch(ignoreExpected)
      task.wake(checkMs)
    },
  })
  task.wake(checkMs)
  return task
}
