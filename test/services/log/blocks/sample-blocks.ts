import {
  BlockBuilder,
  footerRange,
  readFooter,
  readRowGroup,
  type BlockCodec,
} from '../../../../src/services/log/blocks/block.ts'
import type { Segment } from '../../../../src/services/log/port/copy.ts'
import type { RecordDraft } from '../../../../src/services/log/port/record.ts'
import type { EncodedRecord } from '../../../../src/services/log/records/committed-batch.ts'
import { recordLength, writeRecord } from '../../../../src/services/log/records/record-codec.ts'
import { upTo } from '../../../support/lists.ts'
import type { Random } from '../../../support/random.ts'

export function sampleRecord(
  offset: number,
  fields: Partial<RecordDraft> = {},
  appendedAtMs = 1.79e12,
): EncodedRecord {
  const empty = { key: undefined, contentType: undefined, timestampMs: undefined, headers: [] }
  const draft: RecordDraft = { ...empty, form: 'bytes', value: Buffer.alloc(0), ...fields }
  const bytes = Buffer.alloc(recordLength(draft))
  writeRecord(bytes, draft, 0)
  return { offset, appendedAtMs, bytes }
}

/** Records with every kind of field, and with gaps. Each is repeated a few times, so that Parquet's levels have runs of all lengths. */
export function awkwardRecords(random: Random, from: number, count: number): EncodedRecord[] {
  const noise = (max: number) => Buffer.from(upTo(random.integer(max)).map(() => random.integer(256)))
  const draft = (): Partial<RecordDraft> => {
    const [form, value] = random.pick([
      ['json', '{"a":\n1.0}'],
      ['text', '\ufeffé'],
      ['text', ''],
      ['bytes', noise(200)],
      ['tombstone', ''],
      ['unknown', random.pick(['', '[1]', '\ufeff{}', '{', noise(9)])],
    ] as const)
    const headers = upTo(random.pick([0, 0, 0, 1, 2, 9, random.chance(0.1) ? 129 : 3])).map(
      () =>
        [
          random.pick(['a', 'A', '', '\ufeff', 'n'.repeat(random.pick([9, 256, 257]))]),
          random.pick([null, '', 'x', 'y', noise(9)]),
        ] as const,
    )
    return {
      form,
      value: Buffer.from(value),
      key: random.pick([undefined, '', '\ufeffk\0', noise(70)]),
      contentType: random.pick([undefined, '', 'a/b', '\ufeffé']),
      timestampMs: random.pick([undefined, 0, -5, 2 ** 32, 2 ** 52, 2 ** 53 - 1, 1 - 2 ** 53, 1.79e12]),
      headers,
      inheritedCount: random.integer(headers.length + 1),
    }
  }
  let [offset, fields] = [from - 1, draft()]
  return upTo(count).map(() => {
    if (random.chance(0.3)) fields = draft()
    offset += random.pick([1, 1, 9, 2 ** 32])
    return sampleRecord(offset, fields, 1.79e12 + random.integer(1_000))
  })
}

export async function buildBlock(codec: BlockCodec, segments: readonly Segment[]) {
  const builder = new BlockBuilder(codec, segments[0]!.from)
  await builder.add(segments)
  const { file, facts } = await builder.finish()
  const footer = file.subarray(footerRange(facts).position)
  const groups = await readFooter(codec, footer, facts)
  const parts = groups.map(({ position, bytes }) => file.subarray(position, position + bytes))
  const decoded = await Promise.all(groups.map((group, at) => readRowGroup(codec, parts[at]!, group)))
  return { file, facts, footer, groups, parts, decoded: decoded.flat() }
}
