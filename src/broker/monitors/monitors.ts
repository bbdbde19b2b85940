import { ClockMonitor } from './clock-monitor.ts'
import { DamageMonitor } from './damage-monitor.ts'
import { DiskMonitor } from './disk-monitor.ts'
import type { Engine } from '../../replication/node.ts'
import { FullDisk } from './full-disk.ts'
import { HealthMonitor } from './health-monitor.ts'
import { SeedMonitor, type SeedParts } from './seed-monitor.ts'

export type Monitors = Readonly<ReturnType<typeof buildMonitors>>

/** The periodic checks of a broker's environment. Each owns a `Ticker` and declares the parts that it uses. */
export function buildMonitors(
  engine: Engine,
  options: Pick<SeedParts, 'seeds' | 'askHello'> & { warn(message: string): void },
) {
  const parts = { ...engine, ...options, fatal: engine.host.fatal }
  const fullDisk = new FullDisk(parts)
  return {
    disk: new DiskMonitor({ ...parts, fullDisk }),
    fullDisk,
    damage: new DamageMonitor({ ...parts, scrubIntervalMs: engine.config.scrubIntervalHours * 3_600_000 }),
    clock: new ClockMonitor(parts),
    health: new HealthMonitor(engine),
    seeds: new SeedMonitor(parts),
  }
}
