import { ClockWatch } from './clock-monitor.ts'
import { DamageWatch } from './damage-monitor.ts'
import { DiskWatch } from './disk-monitor.ts'
import type { Engine } from '../engine.ts'
import { FullDisk } from './full-disk.ts'
import { SeedWatch, type SeedParts } from './seed-monitor.ts'

export type Watches = Readonly<ReturnType<typeof buildWatches>>

/** The periodic checks of a broker's environment. Each owns a `Ticker` and declares the parts that it uses. */
export function buildWatches(engine: Engine, options: Pick<SeedParts, 'seeds' | 'askHello' | 'warn'>) {
  const parts = { ...engine, ...options, fatal: engine.host.fatal }
  const fullDisk = new FullDisk(parts)
  return {
    disk: new DiskWatch({ ...parts, fullDisk }),
    fullDisk,
    damage: new DamageWatch({ ...parts, scrubIntervalMs: engine.config.scrubIntervalHours * 3_600_000 }),
    clock: new ClockWatch(parts),
    seeds: new SeedWatch(parts),
  }
}
