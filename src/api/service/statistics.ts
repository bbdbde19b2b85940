// Reports that ask every broker. They wait in queues, where callers take turns.
import type { BrokerId } from '../../base/ids.ts'
import type { Topic } from '../../base/topic.ts'
import { permits } from '../../services/access/requirements.ts'
import type { HistogramQuery, RatesQuery } from '../../services/insight/port/statistics.ts'
import type { Caller } from './caller.ts'
import { findPartition } from './topics.ts'

export function readTopicStats({ service, meter, ports }: Caller, topics: readonly Topic[]) {
  return service.queues.statistics.run(meter.holder, () => ports.statistics.topics(topics))
}

export function readRates({ service, meter, ports }: Caller, topics: readonly Topic[], query: RatesQuery) {
  return service.queues.statistics.run(meter.holder, () => ports.statistics.rates(topics, query))
}

export function readHistogram({ service, meter, ports }: Caller, topic: Topic, query: HistogramQuery) {
  if (query.partition !== undefined) findPartition(topic, query.partition)
  else meter.payPartitions(topic.partitions.length)
  return service.queues.statistics.run(meter.holder, () => ports.statistics.histogram(topic, query))
}

export function readRefusals({ service, meter, ports }: Caller, topic: Topic) {
  return service.queues.statistics.run(meter.holder, () => ports.statistics.refusals(topic))
}

export function checkBrokerStop({ service, meter, ports }: Caller, id: BrokerId) {
  return service.queues.stopChecks.run(meter.holder, () => ports.cluster.checkStop(id))
}

/** Whether a report may show the caller the traffic and the health of brokers. */
export function seesBrokerDetails({ principal }: Caller): boolean {
  return permits(principal.grants, 'observe')
}
