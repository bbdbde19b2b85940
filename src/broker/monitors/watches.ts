import { ClockWatch } from './clock-watch.ts'
import type { BrokerConfig } from '../../config.ts'
import type { Metadata } from '../../controller/metadata/metadata.ts'
import { DamageWatch } from './damage-watch.ts'
import { DiskWatch } from './disk-watch.ts'
import type { Engine } from '../engine.ts'
import { FullDisk } from './full-disk.ts'
import { SeedWatch, type SeedWatchOptions } from './seed-watch.ts'

/** The periodic checks of a broker's surroundings. */
export type Watches = Readonly<{
  disk: DiskWatch
  fullDisk: FullDisk
  damage: DamageWatch
  clock: ClockWatch
  seeds: SeedWatch
}>

export interface WatchOptions extends Pick<SeedWatchOptions, 'seeds' | 'askHello' | 'warn'> {
  readonly config: BrokerConfig
  metadata(): Metadata | undefined
  fatal(error: unknown): void
}

export function buildWatches(engine: Engine, options: WatchOptions): Watches {
  const { store, registry, time, heartbeats } = engine
  const { clock } = engine.loop
  const { config, metadata, warn, fatal } = options
  const fullDisk = new FullDisk({ ...engine, warn, fatal })
  const scrubIntervalMs = config.scrubIntervalHours * 3_600_000
  return {
    disk: new DiskWatch({ store, clock, onLook: (isFull) => fullDisk.seen(isFull), warn }),
    fullDisk,
    damage: new DamageWatch({ store, registry, clock, scrubIntervalMs, warn }),
    clock: new ClockWatch({ time, clock, partitions: () => registry.partitions(), warn }),
    seeds: new SeedWatch({
      ...options,
      clock,
      clusterId: () => store.identity.clusterId,
      livePeers: () => [...(heartbeats.view?.peers.keys() ?? [])].filter((id) => heartbeats.isAlive(id)),
      isRemoved: (broker) => (metadata()?.removedBrokers() ?? []).some(({ id }) => id === broker),
    }),
  }
}
