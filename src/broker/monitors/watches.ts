import { ClockWatch } from './clock-watch.ts'
import type { BrokerConfig } from '../../config.ts'
import { DamageWatch } from './damage-watch.ts'
import { DiskWatch } from './disk-watch.ts'
import type { Engine } from '../engine.ts'
import { FullDisk } from './full-disk.ts'
import { SeedWatch, type SeedParts } from './seed-watch.ts'

export type Watches = Readonly<ReturnType<typeof buildWatches>>

interface Options extends Pick<SeedParts, 'seeds' | 'askHello' | 'metadata' | 'warn'> {
  readonly config: BrokerConfig
  fatal(error: unknown): void
}

/** The periodic checks of a broker's environment. Each owns a `Ticker` and declares the parts that it uses. */
export function buildWatches(engine: Engine, options: Options) {
  const parts = { ...engine, ...options, clock: engine.loop.clock }
  const fullDisk = new FullDisk(parts)
  return {
    disk: new DiskWatch({ ...parts, fullDisk }),
    fullDisk,
    damage: new DamageWatch({ ...parts, scrubIntervalMs: options.config.scrubIntervalHours * 3_600_000 }),
    clock: new ClockWatch(parts),
    seeds: new SeedWatch(parts),
  }
}
