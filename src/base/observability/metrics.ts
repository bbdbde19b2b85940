import { collectDefaultMetrics, Counter, Gauge, Registry, type Metric } from 'prom-client'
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
        // prom-client resets a metric without labels to 0, which would pass for a measured value.
        if (labelNames.length === 0) family.remove({})
        for (const [labels, value] of samples) family.labels(...labels).inc(value)
      }
      const isCounter = name.endsWith('_total')
      const options = { ...describe(name, help, isCounter), labelNames, collect }
      const family: Counter | Gauge = isCounter ? new Counter(options) : new Gauge(options)
    },
    histogram(name, help, buckets) {
      const histogram = new PlainHistogram(describe(name, help).name, help, buckets)
      // The registry uses only `name` and `get`, but its types ask for one of its own classes.
      registry.registerMetric(histogram as unknown as Metric)
      return histogram
    },
    render: () => registry.metrics(),
    contentType: registry.contentType,
  }
}

/** A histogram backed by a plain array. prom-client's validates and hashes labels at each observation, even if there are none. */
class PlainHistogram {
  readonly name: string
  readonly #help: string
  readonly #bounds: readonly number[]
  /** One count per bound, and a last one for the values above all bounds. */
  readonly #counts: Float64Array
  #sum = 0

  constructor(name: string, help: string, bounds: readonly number[]) {
    this.name = name
    this.#help = help
    this.#bounds = bounds
    this.#counts = new Float64Array(bounds.length + 1)
  }

  observe(value: number): void {
    let index = 0
    while (index < this.#bounds.length && value > this.#bounds[index]!) index++
    this.#counts[index]!++
    this.#sum += value
  }

  get() {
    const { name } = this
    let count = 0
    const buckets = Array.from(this.#counts, (own, index) => ({
      metricName: `${name}_bucket`,
      labels: { le: this.#bounds[index] ?? '+Inf' },
      value: (count += own),
    }))
    const totals = [
      { metricName: `${name}_sum`, labels: {}, value: this.#sum },
      { metricName: `${name}_count`, labels: {}, value: count },
    ]
    return { name, help: this.#help, type: 'histogram', values: [...buckets, ...totals] }
  }
}
