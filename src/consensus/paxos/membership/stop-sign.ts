import { invariant } from '../../../base/invariant.ts'
import type { BrokerId, ReplicaId, StoreId } from '../../../base/ids.ts'
import { ENTRY_KIND, VOTERS_MAX, type Configuration, type Entry } from '../state.ts'

/** The number and the voters of the next configuration. */
export type StopSign = Pick<Configuration, 'number' | 'voters'>

/*
 * Body of a STOPSIGN entry, big-endian: version u8 (1) · number u32 · voter count u8 · each voter: broker u16, 16 bytes of
 * store id. It is stored and sent: keep it stable.
 */
const VERSION = 1
const HEADER_BYTES = 6
const STORE_BYTES = 16
const VOTER_BYTES = 2 + STORE_BYTES

export function encodeStopSign({ number, voters }: StopSign): Uint8Array {
  const body = new Uint8Array(HEADER_BYTES + voters.length * VOTER_BYTES)
  const view = new DataView(body.buffer)
  view.setUint8(0, VERSION)
  view.setUint32(1, number)
  view.setUint8(5, voters.length)
  voters.forEach(({ broker, store }, position) => {
    invariant(store.length === 2 * STORE_BYTES, 'A store id has 32 hex digits.')
    const at = HEADER_BYTES + position * VOTER_BYTES
    view.setUint16(at, broker)
    for (let index = 0; index < STORE_BYTES; index++)
      view.setUint8(at + 2 + index, Number.parseInt(store.slice(2 * index, 2 * index + 2), 16))
  })
  return body
}

/** Undefined if the body is malformed. */
export function decodeStopSign(body: Uint8Array): StopSign | undefined {
  if (body.length < HEADER_BYTES) return undefined
  const view = new DataView(body.buffer, body.byteOffset, body.byteLength)
  const count = view.getUint8(5)
  const isWellFormed =
    view.getUint8(0) === VERSION &&
    count >= 1 &&
    count <= VOTERS_MAX &&
    body.length === HEADER_BYTES + count * VOTER_BYTES
  if (!isWellFormed) return undefined
  const voters: ReplicaId[] = []
  for (let at = HEADER_BYTES; voters.length < count; at += VOTER_BYTES) {
    let store = ''
    for (let index = 0; index < STORE_BYTES; index++)
      store += view
        .getUint8(at + 2 + index)
        .toString(16)
        .padStart(2, '0')
    voters.push({ broker: view.getUint16(at) as BrokerId, store: store as StoreId })
  }
  return { number: view.getUint32(1), voters }
}

/** The configuration that a chosen stop-sign starts. Undefined for other entries. */
export function configurationOf(entry: Entry): Configuration | undefined {
  if (entry.kind !== ENTRY_KIND.STOPSIGN) return undefined
  const stopSign = decodeStopSign(entry.body)
  invariant(stopSign !== undefined, 'A chosen stop-sign names the next configuration.')
  return { ...stopSign, learners: [], fromSlot: entry.slot }
}
