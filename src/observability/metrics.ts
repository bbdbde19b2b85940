import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client'
import { invariant } from '../types/invariant.ts'

/**
 * The Prometheus metrics of one broker. Names get the prefix `synod_` and end with their unit. Counters and gauges are
 * read at each scrape, so the hot paths only maintain plain numbers.
 */
export interface Metrics {
  counter(name: string, help: string, read: () => number): void
  gauge(name: string, help: string, read: () => number): void
  /** `buckets` are upper bounds in ascending order. */
  histogram(name: string, help: string, buckets: number[]): { observe(value: number): void }
  render(): Promise<string>
  readonly contentType: string
}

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
    histogram: (name, help, buckets) => new Histogram({ ...describe(name, help), buckets }),
    render: () => registry.metrics(),
    contentType: registry.contentType,
  }
}
