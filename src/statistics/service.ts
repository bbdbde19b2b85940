import { Partition } from '../partition/log/partition.ts'
import { intervalAt } from '../partition/log/rate-history.ts'
import { json } from '../partition/routing/call.ts'
import { askAll } from './ask.ts'
import { currentRate } from './counts.ts'
import { HistogramReader } from './histogram.ts'
import type { BrokerStats, Statistics } from './port.ts'
import { RateReader } from './rates.ts'
import type { Sources } from './sources.ts'
import { Survey, topicStats } from './survey.ts'

export function statisticsService(sources: Sources): Statistics {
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
    async topics() {
      const surveyed = await survey.take()
      return (topic) => topicStats(surveyed, topic)
    },
    rates: async (topics, query) => rates.read(await survey.take(), topics, query),
    histogram: (topic, query) => histograms.read(topic, query),
    brokers: () => askAll(sources, brokerCall),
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
