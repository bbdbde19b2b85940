import type { ParseJson } from './exact-json.ts'
import type { Problem } from './problem.ts'
import { keyBytesOf, type SynodRecord } from './records.ts'

/** Selects binary frames. They carry raw values, so byte credit can be counted exactly. */
export const SUBPROTOCOL = 'synod.v1.bin'

export interface Credit {
  readonly records: number
  /** The total size of the records' keys and values. */
  readonly bytes: number
}

export type GroupMode = 'ordered' | 'queue'

/** A group member's ownership of a partition. `fence` is a fencing token that grows whenever the partition is assigned again. */
export interface Claim {
  readonly partition: number
  readonly fence: number
}

export interface Assignment extends Claim {
  readonly nextOffset: number
  readonly source: string
  /** The delivery attempt number of the record at `nextOffset`. */
  readonly attempt: number
}

export interface Failure {
  /** The time until the next attempt, at most 12 hours. Default: the group's backoff. */
  readonly delayMs?: number | undefined
  /** Shown for a record that is parked or holds up its partition. Only 200 bytes are kept. */
  readonly reason?: string | undefined
  /** Parks the record at once, because another attempt cannot succeed. */
  readonly park?: boolean | undefined
}

export interface GroupRequest {
  readonly name: string
  readonly id?: string | undefined
  readonly mode: GroupMode | undefined
  readonly member: string | undefined
}

export interface GroupTimes {
  readonly leaseMs?: number
  readonly timeoutMs?: number
}

/** The fields of an `ack` frame. It identifies records as `partition@offset`, such as `0@17`. */
export interface Ack {
  readonly positions?: readonly (Claim & { readonly nextOffset: number })[]
  readonly delivery?: string
  readonly done?: readonly string[]
  readonly failed?: readonly (Failure & { readonly record: string; readonly fence?: number })[]
  readonly released?: readonly string[]
  /** `delayMs`, `holdGroup` and `fence` apply to the records in `released`. */
  readonly delayMs?: number | undefined
  readonly holdGroup?: true
  readonly fence?: number
  readonly extend?: boolean
}

export type ClientFrame =
  | {
      readonly type: 'subscribe'
      readonly id: string
      readonly sid: string
      readonly topic: string
      readonly partitions?: readonly number[]
      readonly group?: GroupRequest
      readonly from?: string | undefined
      readonly cursor?: string
      readonly credit: Credit
      readonly selection?: object | undefined
    }
  | {
      readonly type: 'watch'
      readonly id: string
      readonly sid: string
      readonly feed: 'topics'
      readonly pattern: string
    }
  | { readonly type: 'credit'; readonly sid: string; readonly records: number; readonly bytes: number }
  | ({ readonly type: 'ack'; readonly id?: string; readonly sid: string } & Ack)
  | { readonly type: 'release'; readonly sid: string; readonly partitions: readonly Claim[] }
  | { readonly type: 'unsubscribe'; readonly id: string; readonly sid: string; readonly rest?: 'released' }
  | { readonly type: 'pause'; readonly sid: string; readonly partitions: readonly number[] }
  | { readonly type: 'drain'; readonly sid: string }
  | { readonly type: 'auth'; readonly id: string; readonly token: string }
  | { readonly type: 'ping'; readonly id?: string }

export interface RecordsFrame {
  readonly type: 'records'
  /** Empty if the frame only moves the cursor. */
  readonly records: readonly (SynodRecord & { readonly attempt?: number; readonly term?: string })[]
  /** The stored bytes of each value. */
  readonly values: readonly (Uint8Array | undefined)[]
  /** How many bytes of flow-control credit each record uses. */
  readonly sizesBytes: readonly number[]
  /** The position after these records. Frames for a consumer group have the fields below instead. */
  readonly cursor: string
  readonly source?: string
  readonly fence?: number
  readonly delivery?: string
  readonly leaseMs?: number
}

/** The frames that a subscriber handles. Others only show that the broker is alive. */
export type ServerFrame =
  | {
      readonly type: 'subscribed'
      readonly cursor: string
      readonly until?: string
      readonly positions: readonly { readonly partition: number; readonly nextOffset: number }[]
      readonly mode?: GroupMode
      readonly member?: string
      readonly groupId?: string
      readonly topicId?: string
      readonly leaseMs?: number
      readonly timeoutMs?: number
    }
  | RecordsFrame
  | { readonly type: 'assigned'; readonly partitions: readonly Assignment[] }
  | { readonly type: 'revoking'; readonly partitions: readonly Claim[] }
  | { readonly type: 'revoked'; readonly partitions: readonly Claim[]; readonly reason: string }
  | {
      readonly type: 'acked'
      readonly id: string
      readonly lost: readonly string[]
      readonly leaseMs?: number
      readonly paused?: boolean
    }
  | { readonly type: 'heartbeat'; readonly subs: readonly GroupTimes[] }
  | { readonly type: 'reset'; readonly lost: number }
  | {
      readonly type: 'events'
      readonly events: readonly { readonly type: string; readonly topics: readonly string[] }[]
    }
  | { readonly type: 'goaway' }
  | { readonly type: 'error'; readonly id?: string; readonly sid?: string; readonly problem: Problem }
  | { readonly type: 'welcome' | 'expiring' | 'complete' | 'end' }
  | { readonly type: 'pong' | 'authenticated'; readonly id?: string }

const LENGTH_BYTES = 4
/** The most bytes passed as arguments to one `String.fromCharCode` call. Too many would overflow the stack. */
const CHUNK_BYTES = 8_192

const encoder = new TextEncoder()
/** Keeps a leading byte order mark, because it is part of the record's value. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Whether the frame shows that a broker has accepted a `subscribe` or a `watch`. */
export function isConfirmation({ type }: ServerFrame): boolean {
  return type === 'subscribed' || type === 'events'
}

export function encodeFrame(frame: ClientFrame): Uint8Array<ArrayBuffer> {
  const header = encoder.encode(JSON.stringify(frame))
  const message = new Uint8Array(LENGTH_BYTES + header.length)
  new DataView(message.buffer).setUint32(0, header.length)
  message.set(header, LENGTH_BYTES)
  return message
}

/** Throws for a malformed frame. */
export function decodeFrame(data: ArrayBuffer, parseValue: ParseJson = JSON.parse): ServerFrame {
  const headerEnd = LENGTH_BYTES + new DataView(data).getUint32(0)
  const headerBytes = new Uint8Array(data, LENGTH_BYTES, headerEnd - LENGTH_BYTES)
  const header = JSON.parse(decoder.decode(headerBytes)) as Header
  if (header.type !== 'records') return header
  const values: (Uint8Array | undefined)[] = []
  const sizesBytes: number[] = []
  let at = headerEnd
  const records = header.records.map(
    ({ form, size, appendedAt: _at, headerList: _list, ...head }): SynodRecord => {
      const keyBytes = keyBytesOf(head)?.length ?? 0
      sizesBytes.push(keyBytes + (size ?? 0))
      const value = size === undefined ? undefined : new Uint8Array(data, at, size)
      values.push(value)
      if (value === undefined) return head
      at += value.length
      if (form === 'json') return { ...head, value: parseValue(decoder.decode(value)) }
      return form === 'text' ? { ...head, text: decoder.decode(value) } : { ...head, base64: base64Of(value) }
    },
  )
  return { ...header, records, values, sizesBytes }
}

interface RecordHead extends SynodRecord {
  readonly form?: 'json' | 'text' | 'bytes'
  readonly size?: number
  /** Decoding drops this field and `appendedAt`, so that the record equals one that was read over HTTP. */
  readonly headerList?: unknown
}

interface RecordsHeader {
  readonly type: 'records'
  readonly records: readonly RecordHead[]
  readonly cursor: string
}

type Header = Exclude<ServerFrame, { type: 'records' }> | RecordsHeader

export function base64Of(bytes: Uint8Array): string {
  let binary = ''
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES)
    binary += String.fromCharCode(...bytes.subarray(at, at + CHUNK_BYTES))
  return btoa(binary)
}
