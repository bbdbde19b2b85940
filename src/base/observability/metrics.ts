import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client'
import { invariant } from '../invariant.ts'

/**
 * The Prometheus metrics of one broker. Names get the prefix `synod_` and end with their unit. Counters and gauges are
 * read at each scrape, so the hot paths only maintain plain numbers.
 */
export interface Metrics {
  counter(name: string, help: string, read: () => number): void
  gauge(name: string, help: string, read: () => number): void
  /** A family of series that come and go. It is a counter if its name ends with `_total`, and otherwise a gauge. */
  labelled(name: string, help: string, labelNames: string[], read: () => Promise<Sample[]>): void
  /** `buckets` are upper bounds in ascending order. */
  histogram(name: string, help: string, buckets: number[]): { observe(value: number): void }
  render(): Promise<string>
  readonly contentType: string
}

export type Sample = readonly [labelValues: string[], value: number]

/** `withProcess` adds memory, CPU, event loop delay and garbage collection. */
export function createMetrics({ withProcess }: { readonly withProcess: boolean }): Metrics {
  const registry = new Registry()
  if (withProcess) collectDefaultMetrics({ register: registry, prefix: 'synod_' })
  const describe = (name: string, help: string, isCounter = false) => {
    invariant(name.endsWith('_total') === isCounter, 'Counters, and only counters, end with _total.', name)
    return { name: `synod_${name}`, help, registers: [registry] }
  }
  return {
    counter(name, help, read) {
      const collect = () => {
        counter.reset()
        counter.inc(read())
      }
      const counter: Counter = new Counter({ ...describe(name, help, true), collect })
    },
    gauge(name, help, read) {
      const gauge: Gauge = new Gauge({ ...describe(name, help), collect: () => gauge.set(read()) })
    },
    labelled(name, help, labelNames, read) {
      const collect = async () => {
        const samples = await read()
        family.reset()
        for (const [labels, value] of samples) family.labels(...labels).inc(value)
      }
      const isCounter = name.endsWith('_total')
      const options = { ...describe(name, help, isCounter), labelNames, collect }
      const family: Counter | Gauge = isCounter ? new Counter(options) : new Gauge(options)
    },
    histogram: (name, help, buckets) => new Histogram({ ...describe(name, help), buckets }),
    render: () => registry.metrics(),
    contentType: registry.contentType,
  }
}
