// The stored form of a shard. A key is a letter followed by numbers, and a value is a JSON array.
import { asBuffer } from '../../../base/codec/bytes.ts'
import type { StoredPart, StoredState } from '../../../replication/replica/row-machine.ts'
import type { Row } from '../../../replication/replica/state-machine.ts'
import { defaultGroupConfig, groupSettings } from '../port/settings.ts'
import {
  KAFKA_ROW_FIELDS,
  newKafkaGroup,
  type ClassicMember,
  type KafkaConsumer,
  type KafkaEntity,
  type KafkaGroup,
} from './kafka/state.ts'
import type { OpenRecord } from './open-records.ts'
import { CHUNK_OFFSETS, type ShardState } from './shard-state.ts'
import {
  newGroup,
  sortedById,
  type ActionReceipt,
  type Backlog,
  type CancelledRecord,
  type Delivery,
  type Entity,
  type ConsumerGroup,
  type StoredMember,
  type GroupPartition,
} from './state.ts'

/** The key prefixes, in restore order: a row depends only on the kinds before it. */
const PREFIX = {
  shard: 's',
  tombstones: 't',
  group: 'g',
  member: 'm',
  partition: 'p',
  delivery: 'd',
  chunk: 'r',
  backlog: 'b',
  cancellation: 'w',
  receipt: 'e',
  kafkaGroup: 'k',
  classicMember: 'c',
  consumer: 'n',
} as const

/** The fields of each kind of row. Rows store their values in this order, so add fields only at the end. */
// prettier-ignore
export const ROW_FIELDS = {
  shard: ['now', 'serial', 'level'] satisfies (keyof ShardState)[],
  group: ['id', 'topicId', 'name', 'mode', 'createRequest', 'config', 'paused', 'revision', 'alterRequests',
    'actRequests', 'lost', 'turn', 'usedAtMs', 'longLeaseEndsAt', 'isNewFirst', 'rateAt',
    'selection', 'failedInARow', 'isLosing', 'deadLetterOwner', 'kafkaSinceMs', 'kafkaCreator', 'hasPriorities',
    'holdEndsAt'] satisfies (keyof ConsumerGroup)[],
  member: ['id', 'name', 'instance', 'former', 'isDraining', 'kafka'] satisfies (keyof StoredMember)[],
  partition: ['next', 'start', 'seekFence', 'fence', 'cause', 'leaseEnd', 'attempts', 'expiries', 'owner',
    'releaseBy', 'formerHolder', 'reason', 'retryAt', 'seekTo', 'isolateBelow', 'silence', 'isUnset', 'metadata',
    'leaderEpoch', 'storedOffset'] satisfies (keyof GroupPartition)[],
  delivery: ['id', 'request', 'runs', 'isIsolated', 'expiresAt', 'wasRepeated', 'leasedAt',
    'worker', 'taken', 'givenBack'] satisfies (keyof Delivery)[],
  backlog: ['partition', 'key', 'from', 'count', 'wasCut', 'last', 'wasTrimmed'] satisfies (keyof Backlog)[],
  cancellation: ['partition', 'offset', 'key'] satisfies (keyof CancelledRecord)[],
  receipt: ['id', 'request', 'changed'] satisfies (keyof ActionReceipt)[],
  record: ['state', 'delivery', 'isReturned', 'attempts', 'expiries', 'time', 'key',
    'reason'] satisfies (keyof OpenRecord)[],
  ...KAFKA_ROW_FIELDS,
}

type Values = readonly unknown[]
/** Consecutive unfinished records in the same state. One row stores a list of these for a chunk of `CHUNK_OFFSETS` offsets. */
type Span = [first: number, count: number, record: Values]
type Records = ReadonlyMap<number, OpenRecord>

export class ShardRows implements StoredPart {
  readonly #state: ShardState
  #stored: Pick<ShardState, 'now' | 'serial' | 'level' | 'tombstones'>

  constructor(stored: StoredState, state: ShardState) {
    stored.add(
      this,
      Object.values(PREFIX).map((letter) => letter.charCodeAt(0)),
    )
    this.#state = state
    this.#stored = markClean(state)
  }

  /** The state must be empty. The rows may have any order. */
  restore(rows: readonly Row[]): void {
    const state = this.#state
    const order: string[] = Object.values(PREFIX)
    const parsed = rows
      .map(parseRow)
      .sort((a, b) => order.indexOf(a.prefix) - order.indexOf(b.prefix) || a.chunk - b.chunk)
    for (const each of parsed) load(state, each)
    this.#stored = markClean(state)
  }

  takeRows(): Row[] {
    const state = this.#state
    const { now, serial, level, tombstones } = this.#stored
    const rows: Row[] = []
    if (state.now !== now || state.serial !== serial || state.level !== level)
      rows.push(row(PREFIX.shard, pack(state, ROW_FIELDS.shard)))
    if (state.tombstones !== tombstones) rows.push(row(PREFIX.tombstones, state.tombstones))
    // Keep only the latest change per row key, because a re-created delivery or backlog can reuse the key of a removed one.
    const latest = new Map<string, Entity | KafkaEntity | false>()
    const note = (exists: boolean, entity: Entity | KafkaEntity) =>
      latest.set(keyOf(entity), exists && entity)
    state.dirty.forEach(note)
    state.kafka.dirty.forEach(note)
    for (const [key, entity] of latest)
      rows.push(row(key, entity ? pack(entity, ROW_FIELDS[entity.kind]) : undefined))
    for (const [partition, chunks] of state.dirtyChunks)
      for (const chunk of chunks) rows.push(chunkRow(partition, partition.records?.byOffset, chunk))
    this.#stored = markClean(state)
    return rows
  }

  /** Copies the fields now, and encodes them when the caller iterates. Equal states give the same rows in the same order. */
  allRows(): Iterable<Row> {
    const state = this.#state
    const head: Row[] = []
    if (state.now > 0 || state.serial > 0 || state.level > 1)
      head.push(row(PREFIX.shard, pack(state, ROW_FIELDS.shard)))
    if (state.tombstones.length > 0) head.push(row(PREFIX.tombstones, state.tombstones))
    const entities: [Entity | KafkaEntity, Values][] = []
    const open: [GroupPartition, Records][] = []
    for (const group of sortedById(state.groups)) {
      for (const entity of [
        group,
        ...group.partitions,
        ...sortedById(group.members),
        ...sortedById(group.deliveries),
        ...group.partitions.flatMap(({ backlogs }) =>
          [...(backlogs?.values() ?? [])].sort((a, b) => a.key - b.key),
        ),
        ...group.partitions.flatMap(({ cancellations }) =>
          [...(cancellations?.values() ?? [])].sort((a, b) => a.offset - b.offset),
        ),
      ])
        entities.push([entity, pack(entity, ROW_FIELDS[entity.kind])])
      for (const partition of group.partitions)
        if (partition.records !== undefined) open.push([partition, new Map(partition.records.byOffset)])
    }
    for (const receipt of state.receipts.values()) entities.push([receipt, pack(receipt, ROW_FIELDS.receipt)])
    for (const group of sortedById(state.kafka.groups))
      for (const entity of [group, ...sortedById(group.members), ...sortedById(group.consumers)])
        entities.push([entity, pack(entity, ROW_FIELDS[entity.kind])])
    return {
      *[Symbol.iterator]() {
        yield* head
        for (const [entity, values] of entities) yield row(keyOf(entity), values)
        for (const [partition, records] of open) {
          const chunks = new Set(Array.from(records.keys(), (offset) => Math.floor(offset / CHUNK_OFFSETS)))
          for (const chunk of [...chunks].sort((a, b) => a - b)) yield chunkRow(partition, records, chunk)
        }
      },
    }
  }
}

function markClean({ dirty, dirtyChunks, kafka, now, serial, level, tombstones }: ShardState) {
  if (kafka.dirty.size > 0) kafka.dirty.clear()
  dirty.clear()
  dirtyChunks.clear()
  return { now, serial, level, tombstones }
}

function keyOf(entity: Entity | KafkaEntity): string {
  if (entity.kind === 'group' || entity.kind === 'kafkaGroup') return `${PREFIX[entity.kind]}${entity.id}`
  // A restore sorts the rows of one kind by their third number, and so keeps the receipts in the order of their age.
  if (entity.kind === 'receipt') return `${PREFIX.receipt}${entity.group.id}/0/${entity.id}`
  if (entity.kind === 'cancellation')
    return `${PREFIX.cancellation}${entity.group.id}/${entity.partition}/${entity.offset}`
  if (entity.kind === 'backlog')
    return `${PREFIX.backlog}${entity.group.id}/${entity.partition}/${entity.key}`
  return `${PREFIX[entity.kind]}${entity.group.id}/${entity.kind === 'partition' ? entity.index : entity.id}`
}

function row(key: string, values: Values | undefined): Row {
  return { key: Buffer.from(key), value: values && Buffer.from(JSON.stringify(values)) }
}

function chunkRow({ group, index }: GroupPartition, records: Records | undefined, chunk: number): Row {
  const spans: Span[] = []
  let previous: OpenRecord | undefined
  for (let step = 0; step < CHUNK_OFFSETS; step++) {
    const offset = chunk * CHUNK_OFFSETS + step
    const record = records?.get(offset)
    if (record !== undefined && previous !== undefined && isSame(record, previous)) spans.at(-1)![1]++
    else if (record !== undefined) spans.push([offset, 1, pack(record, ROW_FIELDS.record)])
    previous = record
  }
  return row(`${PREFIX.chunk}${group.id}/${index}/${chunk}`, spans.length > 0 ? spans : undefined)
}

function isSame(a: OpenRecord, b: OpenRecord): boolean {
  if (a !== b) for (const field of ROW_FIELDS.record) if (a[field] !== b[field]) return false
  return true
}

function pack(source: object, fields: readonly string[]): Values {
  const values = fields.map((field) => (source as Record<string, unknown>)[field])
  while (values.at(-1) === undefined) values.pop()
  return values
}

/** Turns a row's values back into an object. Null becomes undefined again, which JSON cannot represent in an array. */
function unpack<T>(values: Values, fields: readonly string[]): T {
  const result: Record<string, unknown> = {}
  for (const [index, field] of fields.entries()) result[field] = values[index] ?? undefined
  return result as T
}

function parseRow({ key, value }: Row) {
  const text = asBuffer(key).toString()
  const [groupId = 0, index = 0, chunk = 0] = text.slice(1).split('/').map(Number)
  return { prefix: text.charAt(0), groupId, index, chunk, value: asBuffer(value!) }
}

function load(state: ShardState, { prefix, groupId, index, value }: ReturnType<typeof parseRow>): void {
  const values = JSON.parse(value.toString()) as Values
  const group = state.groups.get(groupId)!
  switch (prefix) {
    case PREFIX.shard:
      Object.assign(state, unpack(values, ROW_FIELDS.shard.slice(0, values.length)))
      return
    case PREFIX.tombstones:
      state.tombstones = values as string[]
      return
    case PREFIX.group: {
      // An earlier version may have stored fewer fields and settings.
      const fields = unpack<ConsumerGroup>(values, ROW_FIELDS.group.slice(0, values.length))
      const config = groupSettings.merge(defaultGroupConfig(fields.mode), fields.config)
      return state.addGroup(Object.assign(newGroup({ ...fields, config }), fields, { config }))
    }
    case PREFIX.member:
      return state.addMember({
        ...unpack<StoredMember>(values, ROW_FIELDS.member),
        kind: 'member',
        group,
        partitions: new Set(),
      })
    case PREFIX.partition: {
      if (index >= group.partitions.length) state.addPartitions(group, index + 1)
      const partition = Object.assign(
        group.partitions[index]!,
        unpack<GroupPartition>(values, ROW_FIELDS.partition),
      )
      state.kafka.totals.bytes += partition.metadata?.length ?? 0
      if (partition.owner !== undefined) group.members.get(partition.owner)!.partitions.add(partition)
      return state.save(partition)
    }
    case PREFIX.delivery:
      return state.addDelivery({ ...unpack<Delivery>(values, ROW_FIELDS.delivery), kind: 'delivery', group })
    case PREFIX.backlog:
      return state.addBacklog({ ...unpack<Backlog>(values, ROW_FIELDS.backlog), kind: 'backlog', group })
    case PREFIX.cancellation: {
      const fields = unpack<CancelledRecord>(values, ROW_FIELDS.cancellation)
      return state.addCancellation({ ...fields, kind: 'cancellation', group })
    }
    case PREFIX.receipt:
      return state.addReceipt({
        ...unpack<ActionReceipt>(values, ROW_FIELDS.receipt),
        kind: 'receipt',
        group,
      })
    case PREFIX.chunk:
      for (const [first, count, packed] of values as Span[]) {
        const record = unpack<OpenRecord>(packed, ROW_FIELDS.record)
        for (let step = 0; step < count; step++)
          state.setRecord(group.partitions[index]!, first + step, record)
      }
      return
    default:
      return loadKafka(state, prefix, groupId, values)
  }
}

function loadKafka(state: ShardState, prefix: string, groupId: number, values: Values): void {
  switch (prefix) {
    case PREFIX.kafkaGroup: {
      const fields = unpack<KafkaGroup>(values, ROW_FIELDS.kafkaGroup.slice(0, values.length))
      return state.kafka.addGroup(Object.assign(newKafkaGroup(fields.id, fields.name), fields))
    }
    case PREFIX.classicMember:
      return state.kafka.addMember({
        ...unpack<ClassicMember>(values, ROW_FIELDS.classicMember),
        kind: 'classicMember',
        group: state.kafka.byId.get(groupId)!,
      })
    case PREFIX.consumer:
      return state.kafka.addConsumer({
        ...unpack<KafkaConsumer>(values, ROW_FIELDS.consumer),
        kind: 'consumer',
        group: state.kafka.byId.get(groupId)!,
      })
  }
}
