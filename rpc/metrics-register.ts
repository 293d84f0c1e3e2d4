import { Counter, Gauge, Histogram, Registry, collectDefaultMetrics } from 'prom-client'
import type { Counter as CounterPort, Gauge as GaugePort, Histogram as HistogramPort, MetricsRegister } from '../primitives/ports.ts'

/** Defaults of prom-client that Prometheus' own linter refuses: gauges named like counters. */
const MISNAMED_DEFAULTS = ['nodejs_active_handles_total', 'nodejs_active_requests_total', 'nodejs_active_resources_total']

/** Start time, memory and CPU, read at each scrape. */
function collectBasicMetrics(registry: Registry): void {
  const registers = [registry]
  new Gauge({ name: 'process_start_time_seconds', help: 'Start time of the process since unix epoch in seconds.', registers }).set(Math.round(performance.timeOrigin / 1000))
  registry.registerMetric(new Gauge({ name: 'process_resident_memory_bytes', help: 'Resident memory size in bytes.', registers: [], collect() { this.set(process.memoryUsage.rss()) } }))
  registry.registerMetric(new Counter({
    name: 'process_cpu_seconds_total', help: 'Total user and system CPU time spent in seconds.', registers: [],
    collect() {
      const { user, system } = process.cpuUsage()
      this.reset()
      this.inc((user + system) / 1e6)
    },
  }))
}

/** What one series of a counter has gained since metrics were read. */
interface Sum { readonly metric: Counter; readonly values: Record<string, string>; untold: number }

/**
 * Metrics of one node, kept in a registry of its own. Asking again for a name gives the metric that exists, so that two parts may share
 * one; its labels must be the same (prom-client refuses unknown labels at use).
 */
export class PrometheusRegister implements MetricsRegister {
  readonly #registry = new Registry()
  readonly #sums: Sum[] = []

  /** `processMetrics`: memory, CPU, event loop delay and garbage collection of the process. `basic` has only those that need no timer. */
  constructor(options: { readonly processMetrics: boolean | 'basic' }) {
    if (options.processMetrics === 'basic') {
      collectBasicMetrics(this.#registry)
      return
    }
    if (!options.processMetrics) return
    // At the default of 10 ms, this timer wakes an idle node more often than all others together.
    collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: 50 })
    for (const name of MISNAMED_DEFAULTS) this.#registry.removeSingleMetric(name)
  }

  counter(name: string, help: string, labels: readonly string[] = []): CounterPort {
    const existing = this.#registry.getSingleMetric(name)
    const metric = existing instanceof Counter ? existing : new Counter({ name, help, labelNames: [...labels], registers: [this.#registry] })
    return labels.length === 1 ? this.#summing(metric, labels[0]!) : { inc: (values = {}, value = 1) => metric.inc(values, value) }
  }

  /** Counts by itself and tells prom-client when metrics are read: that checks and sorts labels at each use, and every frame between nodes is counted four times. */
  #summing(metric: Counter, label: string): CounterPort {
    const sums = new Map<string | undefined, Sum>()
    return {
      inc: (values = {}, value = 1) => {
        const sum = sums.get(values[label])
        if (sum !== undefined && value >= 0 && value < Infinity) sum.untold += value
        else {
          metric.inc(values, value) // Refuses what is wrong, and makes the series.
          const first = { metric, values: { ...values }, untold: 0 }
          sums.set(values[label], first)
          this.#sums.push(first)
        }
      },
    }
  }

  gauge(name: string, help: string, labels: readonly string[] = []): GaugePort {
    const existing = this.#registry.getSingleMetric(name)
    const metric = existing instanceof Gauge ? existing : new Gauge({ name, help, labelNames: [...labels], registers: [this.#registry] })
    return { set: (value, values = {}) => metric.set(values, value) }
  }

  histogram(name: string, help: string, buckets: readonly number[], labels: readonly string[] = []): HistogramPort {
    const existing = this.#registry.getSingleMetric(name)
    const metric = existing instanceof Histogram ? existing : new Histogram({ name, help, buckets: [...buckets], labelNames: [...labels], registers: [this.#registry] })
    return { observe: (value, values = {}) => metric.observe(values, value) }
  }

  /** Content type of `text`. */
  get contentType(): string {
    return this.#registry.contentType
  }

  /** All metrics in the Prometheus text format. */
  text(): Promise<string> {
    for (const sum of this.#sums) {
      sum.metric.inc(sum.values, sum.untold)
      sum.untold = 0
    }
    return this.#registry.metrics()
  }
}
