// Measures consumer groups, each part on three new brokers. Without a switch, all parts run.
// `npm run bench -- groups [--throughput --latency --idle --failover]`
import { benchOptions } from '../support/options.ts'
import { withCluster } from '../support/run.ts'
import { failover } from './failover.ts'
import { idle } from './idle.ts'
import { latency } from './latency.ts'
import { throughput } from './throughput.ts'

const PARTS = { throughput, latency, idle, failover }
const names = Object.keys(PARTS) as (keyof typeof PARTS)[]
const { counts, switches } = benchOptions(
  { records: 150_000, bytes: 100, workers: 192, rounds: 5, groups: 10_000, times: 20 },
  names,
)
const chosen = names.filter((name) => switches[name])
for (const name of chosen.length > 0 ? chosen : names)
  await withCluster((cluster) => PARTS[name](cluster, counts))
