import {
  ranged,
  checked,
  listOf,
  shortText,
  struct,
  u8,
  u16,
  u64,
  type Layout,
} from '../../../base/codec/layout.ts'
import type { BrokerId, StoreId } from '../../../base/ids.ts'
import type { Heartbeat, SeenStore, StoreReport, StoreStart } from '../../../consensus/detector/heartbeat.ts'

// The bits of a heartbeat's `flags` byte. A reader ignores unknown bits.
const STALLED = 1
const DRAINING = 2
const FENCED = 4
const FULL = 8
/** The sender's wall clock has jumped. With either flag, the size of the jump follows the heartbeat; older readers ignore it. */
const JUMPED_AHEAD = 16
const JUMPED_BACK = 32
const CLOCK_CONFIRMED = 64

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
})

export const HEARTBEAT: Layout<Heartbeat> = {
  write(
    writer,
    {
      bootId,
      sequence,
      acknowledged,
      wallMs,
      heard,
      stalled,
      draining,
      full,
      store,
      jumpMs = 0,
      isClockConfirmed,
    },
  ) {
    const pulse = (stalled ? STALLED : 0) | (draining ? DRAINING : 0) | (full ? FULL : 0)
    const jump = (jumpMs > 0 ? JUMPED_AHEAD : 0) | (jumpMs < 0 ? JUMPED_BACK : 0)
    const flags =
      pulse | jump | (store.isFenced ? FENCED : 0) | (isClockConfirmed === true ? CLOCK_CONFIRMED : 0)
    PACKED.write(writer, { bootId, sequence, acknowledged, wallMs, heard, flags, store })
    if (jump !== 0) writer.u64(Math.abs(jumpMs))
  },
  read(reader) {
    const { bootId, sequence, acknowledged, wallMs, heard, flags, store } = PACKED.read(reader)
    const heartbeat = {
      bootId,
      sequence,
      acknowledged,
      wallMs,
      heard,
      stalled: (flags & STALLED) !== 0,
      draining: (flags & DRAINING) !== 0,
      full: (flags & FULL) !== 0,
      store: Object.assign(store, { isFenced: (flags & FENCED) !== 0 }),
      ...((flags & CLOCK_CONFIRMED) !== 0 && { isClockConfirmed: true }),
    }
    const jump = flags & (JUMPED_AHEAD | JUMPED_BACK)
    if (jump !== JUMPED_AHEAD && jump !== JUMPED_BACK) return heartbeat
    return { ...heartbeat, jumpMs: jump === JUMPED_BACK ? -reader.u64() : reader.u64() }
  },
}
