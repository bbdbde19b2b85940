import type { GroupMode } from '../../../../services/groups/port/settings.ts'
import { fieldError } from '../../records/batch-body.ts'
import { parseRecordId, RELEASE_DELAY_MS } from '../../records/group-fields.ts'
import type { ClientFrameOf } from './session-frames.ts'
import type { Ack } from '../groups/consumer.ts'

const OTHER_MODES_FIELDS = {
  ordered: ['delivery', 'done'],
  queue: ['positions', 'partitions', 'fence'],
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
  const { positions, delivery, extend, fence, delayMs = RELEASE_DELAY_MS } = frame
  const released = frame.released?.map(parseRecordId)
  const failed = frame.failed?.map(({ record, ...failure }) => ({ ...parseRecordId(record), ...failure }))
  if (mode === 'queue')
    return { delivery, extend, done: frame.done?.map(parseRecordId), failed, released, delayMs }
  if (released === undefined) return { positions, extend, failed }
  const postponed = released.map((record) => ({ ...record, fence, delayMs, isReleased: true }))
  return { positions, extend, failed: [...(failed ?? []), ...postponed] }
}

/** Generated clients write an empty list or `false` for a field that is not set. */
function isUsed(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false
}
