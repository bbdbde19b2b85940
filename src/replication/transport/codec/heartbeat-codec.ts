import { MalformedBytesError, type ByteReader, type ByteWriter } from '../../../base/codec/bytes.ts'
import type { Heartbeat, SeenStore, StoreReport } from '../../../consensus/detector/heartbeat.ts'
import type { BrokerId, StoreId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'

const STALLED = 1
const DRAINING = 2
const FENCED = 4
const FULL = 8
const SEEN_MAX = 0xff
const STARTS_MAX = 0xff

export function encodeHeartbeat(writer: ByteWriter, heartbeat: Heartbeat): void {
  const { heard, store } = heartbeat
  invariant(heard.length <= 0xffff, `A heartbeat names at most 65535 brokers.`)
  invariant(store.seen.length <= SEEN_MAX, 'A heartbeat lists at most 255 stores.', store.seen.length)
  invariant(store.starts.length <= STARTS_MAX, 'A heartbeat lists at most 255 startups.', store.starts.length)
  writer.shortText(heartbeat.bootId)
  writer.u64(heartbeat.sequence)
  writer.u64(heartbeat.acknowledged)
  writer.u64(heartbeat.wallMs)
  writer.u16(heard.length)
  for (const broker of heard) writer.u16(broker)
  writer.u8(flagsOf(heartbeat))
  writer.shortText(store.storeId)
  writer.u8(store.starts.length)
  for (const { bootId, recovered } of store.starts) {
    writer.shortText(bootId)
    writer.u64(recovered)
  }
  writer.u64(store.durableLsn)
  writer.shortText(store.view.bootId)
  writer.u64(store.view.lost)
  writer.u8(store.seen.length)
  for (const { storeId: id, bootId, walSeq } of store.seen) {
    writer.shortText(id)
    writer.shortText(bootId)
    writer.u64(walSeq)
  }
}

function flagsOf({ stalled, draining, full, store }: Heartbeat): number {
  const pulse = (stalled ? STALLED : 0) | (draining ? DRAINING : 0) | (full ? FULL : 0)
  return pulse | (store.isFenced ? FENCED : 0)
}

/** Throws `MalformedBytesError`. */
export function decodeHeartbeat(reader: ByteReader): Heartbeat {
  const bootId = reader.shortText()
  const sequence = reader.u64()
  const acknowledged = reader.u64()
  const wallMs = reader.u64()
  const heard = reader.list(reader.u16(), readBroker)
  const flags = reader.u8()
  if (flags > (STALLED | DRAINING | FENCED | FULL))
    throw new MalformedBytesError(`A heartbeat has unknown flags ${flags}.`)
  const store = readStore(reader, (flags & FENCED) !== 0)
  reader.expectEnd()
  return {
    bootId,
    sequence,
    acknowledged,
    wallMs,
    heard,
    stalled: (flags & STALLED) !== 0,
    draining: (flags & DRAINING) !== 0,
    full: (flags & FULL) !== 0,
    store,
  }
}

function readStore(reader: ByteReader, isFenced: boolean): StoreReport {
  const store = readStoreId(reader)
  const starts = reader.list(reader.u8(), () => ({ bootId: reader.shortText(), recovered: reader.u64() }))
  if (starts.length === 0) throw new MalformedBytesError('A heartbeat lists no startup.')
  const durableLsn = reader.u64()
  const view = { bootId: reader.shortText(), lost: reader.u64() }
  const seen: SeenStore[] = []
  for (let left = reader.u8(); left > 0; left--)
    seen.push({ storeId: readStoreId(reader), bootId: reader.shortText(), walSeq: reader.u64() })
  return { storeId: store, starts, durableLsn, isFenced, view, seen }
}

function readStoreId(reader: ByteReader): StoreId {
  const text = reader.shortText()
  if (!/^[0-9a-f]{32}$/.test(text)) throw new MalformedBytesError('A heartbeat has an invalid store id.')
  return text as StoreId
}

function readBroker(reader: ByteReader): BrokerId {
  const broker = reader.u16()
  if (broker === 0) throw new MalformedBytesError('A heartbeat names broker 0.')
  return broker as BrokerId
}
