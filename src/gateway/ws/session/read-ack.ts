import type { GroupMode } from '../../../types/group-settings.ts'
import { fieldError } from '../../records/batch-body.ts'
import { parseRecordId } from '../../records/group-fields.ts'
import type { ClientFrameOf } from './session-frames.ts'
import type { Ack } from '../groups/consumer.ts'

const OTHER_MODES_FIELDS = {
  ordered: ['delivery', 'done', 'released', 'extend'],
  queue: ['positions', 'partitions'],
} as const

const HINTS = {
  ordered:
    'Commit a position, such as "positions":[{"partition":0,"nextOffset":18}]. The broker renews the lease.',
  queue: 'Name records in `done`, `failed` or `released` of an `ack`, such as "done":["0@17"].',
} as const

/** Error: 'invalid-field' if the frame uses a field of the other mode. */
export function readAck(frame: ClientFrameOf<'ack' | 'release'>, mode: GroupMode): Ack {
  const fields: Readonly<Record<string, unknown>> = frame
  const wrong = OTHER_MODES_FIELDS[mode].find((field) => isUsed(fields[field]))
  if (wrong !== undefined)
    throw fieldError(
      'invalid-field',
      `/${wrong}`,
      `A group in ${mode} mode does not accept '${wrong}'.`,
      HINTS[mode],
    )
  if (frame.type === 'release') return { release: frame.partitions }
  return {
    positions: frame.positions,
    delivery: frame.delivery,
    extend: frame.extend,
    done: frame.done?.map(parseRecordId),
    released: frame.released?.map(parseRecordId),
    failed: frame.failed?.map(({ record, ...failure }) => ({ ...parseRecordId(record), ...failure })),
  }
}

/** Generated clients write an empty list or `false` for a field that is not set. */
function isUsed(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false
}
