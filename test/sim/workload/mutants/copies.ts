import { CopyLog } from '../../../../src/services/log/copies/copy-log.ts'
import { segmentsOf } from '../../../../src/services/log/port/copy.ts'
import { encodeStep, restoredSegmentOf } from '../../../../src/services/log/records/compaction-steps.ts'
import { RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import { encodeSegment, recordsOfSegment } from '../../../../src/services/log/records/segments.ts'
import { wrapping } from '../../harness/mutant.ts'
import { CALM, SLOW_DISK, type WorkloadMutant } from './mutant.ts'

/** The row of `PartitionTransactions.gapsBelow`. */
const GAPS_TAG = 11
const COPIED = {
  ...CALM,
  plan: { ...CALM.plan, features: ['copies', 'kafka-transactions'], partitions: 1 },
} as const

export const COPY_MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'fills-lost-request',
    about: 'A copy that begins beyond the end of the log leaves a gap.',
    ...COPIED,
    install: wrapping(CopyLog, 'append', (append) => async (place, input) => {
      const { from } = segmentsOf(input.body)[0]!
      if (from > 0) await append(place, { body: encodeSegment(0, from, []).bytes })
      return append(place, input)
    }),
  },
  {
    name: 'trusts-the-leader',
    about: 'The state machine takes a segment that overlaps the log.',
    ...COPIED,
    swarm: SLOW_DISK,
    install: wrapping(RecordMachine, 'apply', (apply, machine) => (entry) => {
      const stored = restoredSegmentOf(entry.body)
      const [segment] = stored === undefined ? [] : segmentsOf(Buffer.from(stored))
      if (segment === undefined || segment.from >= machine.nextOffset) return apply(entry)
      const by = machine.nextOffset - segment.from
      const records = recordsOfSegment(segment).map((record) => ({ ...record, offset: record.offset + by }))
      const moved = encodeSegment(machine.nextOffset, segment.next + by, records)
      return apply({ ...entry, body: encodeStep({ kind: 'restore', segment: moved.bytes }) })
    }),
  },
  {
    name: 'forgets-gaps',
    about: 'A restart forgets that the restored log has gaps.',
    ...COPIED,
    swarm: { ...CALM.swarm, crashEveryMs: 1_000, downMeanMs: 50 },
    install: wrapping(
      RecordMachine,
      'restore',
      (restore) => (rows, applied) =>
        restore(
          rows.filter(({ key }) => key[0] !== GAPS_TAG),
          applied,
        ),
    ),
  },
]
