import type { Problem } from '../../api/types.ts'
import type { Stream, StreamLink } from '../../worker/protocol.ts'
import { rasterType } from '../values/bytes.ts'
import { formatValue, HEAD_BYTES, type Block, type Notation } from '../values/format.ts'
import type { Received } from './messages.ts'
import { Subscriptions, type Subscription } from './subscriptions.ts'

const RETRY_MS = 1_000

export interface RecordPosition {
  readonly partition: number
  readonly offset: number
}

export interface Presentation {
  readonly notation: Notation | 'image'
  /** Otherwise only the head of a large value is formatted. */
  readonly isWhole: boolean
}

export interface ShownRecord extends Presentation {
  readonly record: Received
  /** The ways to show this value, the best one first. */
  readonly notations: readonly Presentation['notation'][]
  readonly blocks: readonly Block[]
}

/**
 * Reads one record and formats it, away from the page's thread. It uses the socket, because a browser would change the
 * case of header names in an HTTP response.
 */
export function recordStream(
  { topic, partition, offset }: RecordPosition & { readonly topic: string },
  link: StreamLink<ShownRecord | { readonly problem: Problem }>,
): Stream<Presentation> {
  const subscriptions = new Subscriptions(link)
  let subscription: Subscription | undefined
  let record: Received | undefined
  let retry: ReturnType<typeof setTimeout> | undefined
  const close = (): void => {
    clearTimeout(retry)
    subscription?.close()
  }
  const start = (): void => {
    subscriptions.forget()
    close()
    if (record !== undefined) return
    const request = { topic, partitions: [partition], from: String(offset), credit: { records: 1, bytes: 1 } }
    subscription = subscriptions.open(request, (frame) => {
      if (frame.type === 'error') {
        link.post({ problem: frame.problem })
        if (frame.problem.retryable) retry = setTimeout(start, RETRY_MS)
      } else if (frame.type === 'records') {
        close()
        record = frame.records[0]!
        link.post(shown(record))
      }
    })
  }
  return {
    start,
    close,
    onFrame: (frame, values, part) => subscriptions.receive(frame, values, part),
    onCommand: (presentation) => record && link.post(shown(record, presentation)),
  }
}

function shown(record: Received, wanted?: Presentation): ShownRecord {
  const notations = notationsOf(record)
  const notation = wanted?.notation ?? notations[0]!
  const isWhole = wanted?.isWhole === true || record.value.length <= HEAD_BYTES || notation === 'image'
  const blocks =
    notation === 'image' ? [] : formatValue(record.value, notation, isWhole ? Infinity : HEAD_BYTES)
  return { record, notations, notation, isWhole, blocks }
}

function notationsOf({ form, value }: Received): Presentation['notation'][] {
  if (form === 'json') return ['json', 'text', 'hex']
  if (form === 'text') return ['text', 'hex']
  return rasterType(value) === undefined ? ['hex'] : ['image', 'hex']
}
