import fc from 'fast-check'
import { SUPPORTED_LEVELS } from '../../../src/base/feature-level.ts'
import { brokerId, groupId, slot, storeId, topicId, type BrokerId } from '../../../src/base/ids.ts'
import type { BrokerInfo, Member, PartitionPlacement } from '../../../src/base/topic.ts'
import { DEFAULT_TOPIC_CONFIG, type TopicConfig } from '../../../src/base/topic-settings.ts'
import { TERMS_MAX } from '../../../src/base/terms.ts'
import { ENTRY_KIND, type Entry } from '../../../src/consensus/paxos/state.ts'
import {
  encodeCommand,
  type CommandOf,
  type MetadataCommand,
} from '../../../src/services/metadata/machine/commands.ts'
import type { OperationSpec } from '../../../src/services/metadata/machine/commands/definition.ts'
import { Metadata } from '../../../src/services/metadata/machine/metadata.ts'
import type { Row } from '../../../src/replication/replica/state-machine.ts'
import { entryAt, noopAt } from '../../replication/entries.ts'

export const ids = (...numbers: number[]) => numbers.map(brokerId)

export function brokerInfo(id: number, change: Partial<BrokerInfo> = {}): BrokerInfo {
  const store = String(id).padStart(32, '0')
  const internalPort = 9_000 + id
  const publicUrl = `http://127.0.0.1:${8_000 + id}`
  const about = { internalHost: '127.0.0.1', internalPort, failureDomain: `d${id}`, version: '0.1.0' }
  return { id: brokerId(id), store, publicUrl, ...about, levels: SUPPORTED_LEVELS, ...change }
}

export function member(
  id: number,
  membership: Member['membership'] = 'active',
  change: Partial<BrokerInfo> = {},
): Member {
  return { ...brokerInfo(id, change), membership }
}

/** A placement without a running change. */
export function placedOn(partition: number, group: number, ...replicas: number[]): PartitionPlacement {
  return {
    partition,
    group: groupId(group),
    replicas: replicas.map(brokerId),
    configuration: 1,
    learners: [],
    change: undefined,
  }
}

export interface TopicMaking {
  readonly name: string
  readonly partitions?: readonly (readonly number[])[]
  readonly config?: Partial<TopicConfig>
  readonly asked?: CommandOf<'createTopic'>['asked']
  readonly requestId?: string
  /** Default: t1, t2 and t3 for the topics a, b and c, and otherwise the name. */
  readonly id?: string
}

export function createTopic(making: TopicMaking): CommandOf<'createTopic'> {
  const {
    name,
    partitions = [[1, 2, 3]],
    config = {},
    asked = { config },
    requestId = `create ${name}`,
    id = /^[abc]$/.test(name) ? `t${'abc'.indexOf(name) + 1}` : name.slice(-32),
  } = making
  return {
    kind: 'createTopic',
    name,
    id: topicId(id),
    requestId,
    createdAtMs: 1_000,
    partitions: partitions.map((replicas) => replicas as readonly BrokerId[]),
    config: { ...DEFAULT_TOPIC_CONFIG, ...config },
    asked,
  }
}

export function commandAt(at: number, command: MetadataCommand): Entry {
  return entryAt(at, ENTRY_KIND.DATA, encodeCommand(command))
}

const weighted = <T>(weight: number, arbitrary: fc.Arbitrary<T>) => ({ weight, arbitrary })
const name = fc.constantFrom('a', 'b', 'a.b', 'constructor')
/** A small range, so that some ids repeat. */
const requestId = fc.nat(30).map((number) => `r${number}`)
const optional = <T>(arbitrary: fc.Arbitrary<T>) => fc.option(arbitrary, { nil: undefined })
const replicas = fc.constantFrom<readonly number[]>(
  [1, 2, 3],
  [3, 1, 2],
  [2, 3],
  [1],
  [1, 1],
  [9],
) as fc.Arbitrary<readonly BrokerId[]>
const partitions = fc.array(replicas, { minLength: 1, maxLength: 3 })
const change = fc.record(
  { maxLagMs: fc.constantFrom(200, 500), minInSync: fc.constantFrom(1, 2, null), closed: fc.boolean() },
  { requiredKeys: [] },
)

const starts = fc.array(fc.constantFrom(null, 0, 7, Number.MAX_SAFE_INTEGER), { maxLength: 4 })
const term = fc.record({ id: fc.nat(999).map((number) => String(number).padStart(16, '0')), starts })

const operation = fc.constantFrom('op1', 'op2', 'op3', 'op4', 'op5', 'op6')
const group = fc.integer({ min: 1, max: 4 }).map(groupId)
const target = fc.subarray([1, 2, 3, 4].map(brokerId), { minLength: 1 })
const atMs = fc.nat(9)
const someBroker = fc.integer({ min: 1, max: 4 }).map(brokerId)

const otherStore = fc.constantFrom(storeId('e'.repeat(32)), storeId('f'.repeat(32)))

const specArbitrary: fc.Arbitrary<OperationSpec> = fc.oneof(
  weighted(
    4,
    fc.record({
      kind: fc.constant('move-replicas'),
      topic: name,
      topicId: fc.constantFrom('t1', 't1', 't2'),
      partition: fc.nat(2),
      target,
    }),
  ),
  fc.record({ kind: fc.constantFrom('drain-broker' as const, 'repair-broker' as const), broker: someBroker }),
  fc.record({ kind: fc.constant('remove-broker'), broker: someBroker, isForced: fc.boolean() }),
  weighted(2, fc.record({ kind: fc.constant('replace-store'), broker: someBroker, store: otherStore })),
)

/** Operations and their steps in any order: most of them come too late or too early. */
const operationArbitrary: fc.Arbitrary<MetadataCommand> = fc.oneof(
  weighted(
    4,
    fc.record({
      kind: fc.constant('startOperation'),
      requestId: fc.string({ minLength: 3, maxLength: 8 }),
      startedAtMs: atMs,
      spec: specArbitrary,
    }),
  ),
  fc.record({
    kind: fc.constant('changeReplicas'),
    operation,
    group,
    configuration: fc.integer({ min: 1, max: 3 }),
    target,
  }),
  fc.record({ kind: fc.constant('abandonChange'), operation, group }),
  weighted(2, fc.record({ kind: fc.constant('switchReplicas'), operation, group })),
  weighted(
    4,
    fc.record({
      kind: fc.constant('recordConfiguration'),
      group,
      number: fc.integer({ min: 1, max: 5 }),
      replicas: target,
      stores: fc.option(fc.array(otherStore, { minLength: 1, maxLength: 4 }), { nil: undefined }),
      atMs,
    }),
  ),
  fc.record({ kind: fc.constant('cancelOperation'), operation, atMs }),
  fc.record({
    kind: fc.constant('endOperation'),
    operation,
    state: fc.constantFrom('done' as const, 'failed' as const),
    atMs,
  }),
  fc.record({ kind: fc.constant('activateBroker'), broker: someBroker }),
)

/** Commands on few names, so that they collide. Some are invalid. */
export const commandArbitrary: fc.Arbitrary<MetadataCommand> = fc.oneof(
  weighted(1, fc.constant<MetadataCommand>({ kind: 'formCluster', clusterId: 'c' })),
  weighted(
    3,
    fc
      .tuple(fc.integer({ min: 1, max: 4 }), fc.constantFrom('d', 'e'), fc.boolean())
      .map(([id, failureDomain, isOther]) => {
        const store = isOther ? { store: 'f'.repeat(32) } : {}
        return { kind: 'registerBroker', broker: brokerInfo(id, { failureDomain, ...store }) } as const
      }),
  ),
  weighted(
    5,
    fc
      .record({ name, requestId, partitions, config: change, origin: fc.constantFrom(null, 'a backup') })
      .map(({ origin, ...made }) =>
        createTopic({
          ...made,
          config: { ...made.config, origin },
          partitions: made.partitions.map((each) => [...each]),
        }),
      ),
  ),
  weighted(
    5,
    fc.record({
      kind: fc.constant('alterTopic'),
      name,
      requestId,
      ifRevision: optional(fc.integer({ min: 1, max: 3 })),
      config: optional(change),
      addPartitions: optional(fc.record({ after: fc.integer({ min: 1, max: 3 }), replicas: partitions })),
    }) satisfies fc.Arbitrary<CommandOf<'alterTopic'>>,
  ),
  weighted(
    2,
    fc.record({
      kind: fc.constant('nameLeaders'),
      leaders: fc.array(
        fc.record({ group: fc.integer({ min: 1, max: 8 }).map(groupId), broker: someBroker }),
      ),
      atMs: fc.nat(),
    }),
  ),
  weighted(1, fc.record({ kind: fc.constant('skipLostIds'), count: fc.nat(3) })),
  weighted(2, fc.record({ kind: fc.constant('openTerm'), name, topicId: fc.constantFrom('t1', 't2'), term })),
  fc.record({
    kind: fc.constant('inheritTerms'),
    name,
    topicId: fc.constantFrom('t1', 't2'),
    inherited: fc.array(term, { minLength: 1, maxLength: TERMS_MAX, size: 'max' }),
    ends: starts,
  }),
  weighted(12, operationArbitrary),
  weighted(3, fc.record({ kind: fc.constant('replaceStore'), broker: someBroker, store: otherStore })),
  weighted(
    1,
    fc.record({
      kind: fc.constant('deleteTopic'),
      name,
      ifRevision: optional(fc.integer({ min: 1, max: 3 })),
      topicId: optional(fc.constantFrom('t1', 't2')),
    }),
  ),
)

/** A log of the metadata from slot 1; it forms a cluster of brokers 1 to 3 first. */
export const metadataLogArbitrary: fc.Arbitrary<readonly Entry[]> = fc
  .array(fc.oneof(weighted(12, commandArbitrary), weighted(1, fc.constantFrom('noop', 'garbage'))), {
    maxLength: 40,
    size: 'max',
  })
  .map((steps) => [...formed(3), ...steps].map((step, index) => entryOf(step, index + 1)))

function entryOf(step: MetadataCommand | string, at: number): Entry {
  if (step === 'noop') return noopAt(at)
  return typeof step === 'string' ? entryAt(at, ENTRY_KIND.DATA, Buffer.from(step)) : commandAt(at, step)
}

/** The commands that every cluster begins with. */
export function formed(brokerCount: number): MetadataCommand[] {
  const registered = Array.from({ length: brokerCount }, (_, index) => brokerInfo(index + 1))
  return [
    { kind: 'formCluster', clusterId: 'c' },
    ...registered.map((broker) => ({ kind: 'registerBroker', broker }) as const),
  ]
}

/** The metadata of a cluster of brokers 1 to `brokerCount`. `run` applies a command at the next slot. */
export function formedMetadata(brokerCount = 3) {
  const metadata = new Metadata()
  const run = (command: MetadataCommand) => metadata.apply(commandAt(metadata.appliedSlot + 1, command))
  for (const command of formed(brokerCount)) run(command)
  return { metadata, run }
}

export function restoreFrom(rows: readonly Row[], appliedSlot = 0): Metadata {
  const metadata = new Metadata()
  metadata.restore(rows, { slot: slot(appliedSlot), nextOffset: 0, lastAppendedAtMs: 0 })
  return metadata
}
