import { Partition } from '../../log/replica/partition.ts'
import { intervalAt } from '../../log/replica/rate-history.ts'
import { json } from '../../../replication/routing/call.ts'
import { sharedRun } from '../../../base/time/shared-run.ts'
import { Throttle } from '../../../base/time/throttle.ts'
import { askAll } from './ask.ts'
import { currentRate } from './counts.ts'
import { HistogramReader } from '../histogram.ts'
import type { BrokerStats, Statistics } from '../port/statistics.ts'
import { RateReader } from '../statistics.ts'
import type { Sources } from './sources.ts'
import { Survey, topicStats } from '../cluster-view.ts'

export function statisticsService(sources: Sources): Statistics {
  const throttle = new Throttle(sources.clock)
  // The list of brokers must not wait behind statistics.
  const brokersThrottle = new Throttle(sources.clock)
  const survey = new Survey(sources)
  const rates = new RateReader(sources)
  const histograms = new HistogramReader(sources)
  const brokerCall = sources.router.calls.define({
    name: 'broker-stats',
    request: json<undefined>(),
    reply: json<BrokerStats>(),
    effect: () => 'read-only',
    run: () => ownStats(sources),
  })
  return {
    async topics(topics) {
      const surveyed = await survey.take()
      return throttle.run(() => topics.map((topic) => topicStats(surveyed, topic)))
    },
    async rates(topics, query) {
      const surveyed = await survey.take()
      return throttle.run(() => rates.read(surveyed, topics, query))
    },
    histogram: (topic, query) => histograms.read(topic, query),
    brokers: sharedRun(() => brokersThrottle.run(() => askAll(sources, brokerCall))),
  }
}

function ownStats({ registry, router, disk, stages, wallMs, isInternal }: Sources): BrokerStats {
  const nowMs = wallMs()
  let recordsPerSecond = 0
  for (const partition of registry.partitions()) {
    if (!(partition instanceof Partition)) continue
    const led = partition.rates.runs(intervalAt(nowMs)).filter(({ leader }) => leader === router.calls.self)
    if (led.length > 0 && !isInternal(partition.group)) recordsPerSecond += currentRate(led, nowMs)
  }
  return {
    diskFreeBytes: disk.freeBytes,
    diskSizeBytes: disk.sizeBytes,
    recordsPerSecond,
    stages: stages.recent(),
  }
}
