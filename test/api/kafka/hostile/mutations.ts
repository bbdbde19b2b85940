import { includesVersion, type FieldType, type Primitive } from '../../../../src/api/kafka/wire/layout.ts'
import type { Random } from '../../../support/random.ts'
import { recordBatch, withChecksum } from '../support/record-batches.ts'

type Struct = Record<string, unknown>

const SMALL = [-2, -1, 0, 1, 2, 3, 4, 32, 127, -128]
const INT16 = [...SMALL, 1_000, 32_766, 32_767, -32_768]
const INT32 = [...INT16, 65_536, 2 ** 31 - 2, 2 ** 31 - 1, -(2 ** 31)]
const INT64 = [...INT32, 2 ** 32, 2 ** 48, 2 ** 52, 2 ** 53 - 1, 2 ** 53, 2 ** 63, -(2 ** 63)]
// oxfmt-ignore
const TEXTS = [
  '', '.', '..', '*', '.*', '(a*)*b', '%', 'a/b', 'a b', '\0', '\n', '\uffff', '😀', '__proto__', 'constructor', '__consumer_offsets',
  '_synod.audit', '_synod.groups', 'consumer', 'range', 'compact', 'true', 'NaN', '-1', '0', '1e400', '9223372036854775807',
  'by_duration:P99999999999D', 'cleanup.policy', 'retention.bytes', 'max.message.bytes', 'max.compaction.lag.ms', 'min.insync.replicas',
  'share.record.lock.duration.ms', 'share.delivery.count.limit', 'consumer.session.timeout.ms',
  'x'.repeat(249), 'é'.repeat(127), 'x'.repeat(32_767), '\x01'.repeat(32_767),
]

export interface Mutation {
  readonly random: Random
  readonly version: number
  /** The chance of each value to be replaced. */
  readonly rate: number
  /** Names and ids that exist. */
  readonly names: readonly string[]
  readonly topicIds: readonly string[]
  /** The length of a long list. */
  readonly elementsMax: number
}

/** A copy of a valid request, in which some values are extreme, and some lists are long or empty. */
export function mutated(type: FieldType, valid: unknown, how: Mutation): unknown {
  const { random, rate, version } = how
  if (typeof type === 'string') return random.chance(rate) ? extreme(type, how) : (valid ?? zero(type))
  if ('of' in type) {
    const list = (valid ?? []) as unknown[]
    if (!random.chance(rate)) return list.map((each) => mutated(type.of, each, how))
    const length = random.pick([0, 1, 2, 3, how.elementsMax])
    const inner = length > 3 ? { ...how, elementsMax: 1, rate: random.pick([0, 0.3]) } : how
    return Array.from({ length }, (_, at) => shortened(mutated(type.of, list[at % list.length], inner), at))
  }
  const struct: Struct = {}
  for (const [name, inner, first, last, { nullable = [0, -1] as const } = {}] of type) {
    if (!includesVersion([first, last], version)) continue
    const value = (valid as Struct | undefined)?.[name]
    if (includesVersion(nullable, version) && random.chance(rate / 2)) struct[name] = null
    else if (value === undefined || value === null)
      struct[name] = random.chance(rate) ? mutated(inner, undefined, { ...how, rate: 0.7 }) : value
    else struct[name] = mutated(inner, value, how)
  }
  return struct
}

/** Otherwise, a long list would exceed the size of a frame. */
function shortened(value: unknown, at: number): unknown {
  if (at < 8 || typeof value !== 'object' || value === null || value instanceof Buffer)
    return at >= 8 && typeof value === 'string' && value.length > 40 ? `name-${at}` : value
  if (Array.isArray(value)) return value.map((each) => shortened(each, at))
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, shortened(each, at)]))
}

function zero(type: Primitive): unknown {
  return type === 'string' || type === 'uuid' ? '' : type === 'bytes' ? Buffer.alloc(0) : 0
}

function extreme(type: Primitive, { random, names, topicIds }: Mutation): unknown {
  if (type === 'bool') return random.chance(0.5)
  if (type === 'string') return random.pick(random.chance(0.3) ? names : TEXTS)
  if (type === 'uuid') return random.pick([...topicIds, '0'.repeat(32), 'f'.repeat(32)])
  if (type === 'bytes') return random.chance(0.2) ? Buffer.alloc(random.integer(70), 255) : oddBatch(random)
  return random.pick(
    { int8: SMALL, int16: INT16, uint16: [0], int32: INT32, int64: INT64, float64: INT64 }[type],
  )
}

function oddBatch(random: Random): Buffer {
  const id = random.pick(INT64.filter((each) => each < 2 ** 63))
  const producer = { id, epoch: random.pick(INT16), seq: random.pick(INT32) }
  const record = { key: random.pick([null, '', 'k']), value: random.pick([null, '', '{']), timestamp: id }
  const batch = recordBatch([record, { headers: [['', null]] }], { producer })
  if (random.chance(0.5)) batch[21 + random.integer(batch.length - 21)] = random.pick([0, 1, 4, 16, 127, 255])
  return withChecksum(batch)
}
