import {
  bool,
  ranged,
  checked,
  listOf,
  mapped,
  shortText,
  struct,
  trailing,
  u8,
  u16,
  u64,
} from '../../../base/codec/layout.ts'
import type { BrokerId, StoreId } from '../../../base/ids.ts'
import type { Heartbeat, SeenStore, StoreReport, StoreStart } from '../../../consensus/detector/heartbeat.ts'

// The bits of `flags`. A reader ignores the others.
const STALLED = 1
const DRAINING = 2
const FENCED = 4
const FULL = 8

const storeId = checked<string, StoreId>(
  shortText,
  (text) => /^[0-9a-f]{32}$/.test(text),
  'A store id is 32 hex digits.',
)

const PACKED = struct({
  bootId: shortText,
  sequence: u64,
  acknowledged: u64,
  wallMs: u64,
  heard: listOf(u16, ranged<BrokerId>(u16, 1, 0xffff)),
  flags: u8,
  store: struct<Omit<StoreReport, 'isFenced'>>({
    storeId,
    starts: listOf(ranged(u8, 1, 0xff), struct<StoreStart>({ bootId: shortText, recovered: u64 })),
    durableLsn: u64,
    view: struct({ bootId: shortText, lost: u64 }),
    seen: listOf(u8, struct<SeenStore>({ storeId, bootId: shortText, lsn: u64 })),
  }),
  jump: trailing(struct({ isBack: bool, ms: u64 })),
})

export const HEARTBEAT = mapped(
  PACKED,
  ({ bootId, sequence, acknowledged, wallMs, heard, stalled, draining, full, store, jumpMs }: Heartbeat) => {
    const pulse = (stalled ? STALLED : 0) | (draining ? DRAINING : 0) | (full ? FULL : 0)
    return {
      bootId,
      sequence,
      acknowledged,
      wallMs,
      heard,
      flags: pulse | (store.isFenced ? FENCED : 0),
      store,
      jump: jumpMs === undefined ? undefined : { isBack: jumpMs < 0, ms: Math.abs(jumpMs) },
    }
  },
  ({ bootId, sequence, acknowledged, wallMs, heard, flags, store, jump }) => ({
    bootId,
    sequence,
    acknowledged,
    wallMs,
    heard,
    stalled: (flags & STALLED) !== 0,
    draining: (flags & DRAINING) !== 0,
    full: (flags & FULL) !== 0,
    store: Object.assign(store, { isFenced: (flags & FENCED) !== 0 }),
    ...(jump && { jumpMs: jump.isBack ? -jump.ms : jump.ms }),
  }),
)
