import type { Received } from '../../../console/records/tail/messages.ts'

/** A record as the worker receives it. It is JSON unless `rest` says otherwise. */
export function recordOf(value: string | Uint8Array, rest: Partial<Received> = {}): Received {
  const timestamp = '2026-01-31T12:00:00.000Z'
  return { topic: 't', partition: 0, offset: 0, timestamp, form: 'json', value: Buffer.from(value), ...rest }
}
