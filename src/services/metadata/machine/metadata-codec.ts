import { Buffer } from 'node:buffer'
import type { Issuer } from '../../access/issuers.ts'
import type { Key } from '../../access/keys.ts'
import { invariant } from '../../../base/invariant.ts'
import type { Member, PartitionPlacement } from '../../../base/topic.ts'
import { DEFAULT_TOPIC_CONFIG, topicSettings } from '../../../base/topic-settings.ts'
import type { Row } from '../../../replication/replica/state-machine.ts'
import { settingsAt } from './command-codec.ts'
import type { FormerRequest } from './tables/request-history.ts'
import { operationNumber, type OperationEntry } from './tables/operation-table.ts'
import { Tables, type ClusterEntry } from './tables/tables.ts'
import type { TopicEntry } from './tables/topic-table.ts'

/**
 * Rows of the metadata's index; values are JSON. First byte of a key (stored: keep it stable), then:
 *
 * | tag | rest of the key      | value          |
 * |-----|----------------------|----------------|
 * | 1   |                      | ClusterEntry   |
 * | 2   | u16 broker id        | Member         |
 * | 3   | topic name           | TopicEntry     |
 * | 4   | u32 operation number | OperationEntry |
 * | 5   | u48 number           | FormerRequest  |
 * | 6   | key id               | Key            |
 * | 7   | issuer name          | Issuer         |
 *
 * Decoding fills in defaults for fields that older versions did not write.
 */
const CLUSTER = 1
const BROKER = 2
const TOPIC = 3
const OPERATION = 4
const FORMER_REQUEST = 5
const KEY = 6
const ISSUER = 7

export type StoredEntry =
  | { readonly kind: 'cluster'; readonly cluster: ClusterEntry }
  | { readonly kind: 'broker'; readonly broker: Member }
  | { readonly kind: 'topic'; readonly entry: TopicEntry }
  | { readonly kind: 'operation'; readonly entry: OperationEntry }
  | { readonly kind: 'former-request'; readonly entry: FormerRequest }
  | { readonly kind: 'key'; readonly key: Key }
  | { readonly kind: 'issuer'; readonly issuer: Issuer }

/** An undefined entry deletes the row. */
function rowOf(key: Buffer, entry: object | undefined): Row {
  return { key, value: entry && Buffer.from(JSON.stringify(entry)) }
}

export function clusterRow(cluster: ClusterEntry): Row {
  return rowOf(Buffer.of(CLUSTER), cluster)
}

export function brokerRow(broker: Member): Row {
  return rowOf(Buffer.of(BROKER, broker.id >> 8, broker.id & 0xff), broker)
}

export function topicRow(name: string, entry: TopicEntry | undefined): Row {
  const key = Buffer.concat([Buffer.of(TOPIC), Buffer.from(name)])
  return rowOf(key, entry)
}

export function operationRow(id: string, entry: OperationEntry | undefined): Row {
  const key = Buffer.alloc(5, OPERATION)
  key.writeUInt32BE(operationNumber(id), 1)
  return rowOf(key, entry)
}

export function formerRequestRow(number: number, entry: FormerRequest | undefined): Row {
  const key = Buffer.alloc(7, FORMER_REQUEST)
  key.writeUIntBE(number, 1, 6)
  return rowOf(key, entry)
}

export function keyRow(id: string, key: Key | undefined): Row {
  return rowOf(Buffer.concat([Buffer.of(KEY), Buffer.from(id)]), key)
}

export function issuerRow(name: string, issuer: Issuer | undefined): Row {
  return rowOf(Buffer.concat([Buffer.of(ISSUER), Buffer.from(name)]), issuer)
}

/** All rows as of now, in key order. Entries are immutable, so topics, the bulk of them, can be encoded later. */
export function checkpointRows(tables: Tables): Iterable<Row> {
  const { cluster, members, topics, operations, formerRequests, access } = tables
  if (cluster.clusterId === '') return []
  const first = [clusterRow(cluster), ...members.all().map(brokerRow)]
  const entries = Array.from(topics.all(), ({ name }) => topics.get(name)!)
  const last = [
    ...operations.entries().map((entry) => operationRow(entry.operation.id, entry)),
    ...formerRequests.entries().map((entry) => formerRequestRow(entry.number, entry)),
    ...access.keys().map((key) => keyRow(key.id, key)),
    ...access.issuers().map((issuer) => issuerRow(issuer.name, issuer)),
  ]
  return (function* () {
    yield* first
    // Checkpoints travel to other brokers, so they follow the feature level as commands do.
    for (const { topic, ...requests } of entries)
      yield topicRow(topic.name, {
        topic: { ...topic, config: settingsAt(cluster.level, topic.config) },
        ...requests,
      })
    yield* last
  })()
}

/** Brokers wrote these rows and checksums protect them, so a malformed row is a bug. */
export function decodeRow(row: Row): StoredEntry {
  invariant(row.value !== undefined, 'A stored row has a value.')
  const value: unknown = JSON.parse(Buffer.from(row.value).toString('utf8'))
  switch (row.key[0]) {
    case CLUSTER:
      return { kind: 'cluster', cluster: withDefaults(value as ClusterEntry, new Tables().cluster) }
    case BROKER:
      return { kind: 'broker', broker: withDefaults(value as Member, { membership: 'active' }) }
    case OPERATION: {
      const { operation, startedBy } = value as OperationEntry
      const { endedAtMs, problem } = operation
      return { kind: 'operation', entry: { operation: { ...operation, endedAtMs, problem }, startedBy } }
    }
    case FORMER_REQUEST:
      return { kind: 'former-request', entry: value as FormerRequest }
    case KEY:
      return { kind: 'key', key: value as Key }
    case ISSUER:
      return { kind: 'issuer', issuer: value as Issuer }
    default:
      invariant(row.key[0] === TOPIC, 'Rows of the metadata have a known tag.', row.key[0])
      return { kind: 'topic', entry: readTopic(value as TopicEntry) }
  }
}

/** Keeps the order of the stored fields, so that a restarted replica writes the same bytes as its peers. */
function withDefaults<Value>(stored: Value, defaults: Partial<Value>): Value {
  return { ...stored, ...defaults, ...stored }
}

function readTopic({ topic, createdBy, alteredBy, creators }: TopicEntry): TopicEntry {
  const partitions = topic.partitions.map(readPlacement)
  const config = topicSettings.merge(DEFAULT_TOPIC_CONFIG, topic.config)
  return { topic: { ...topic, config, partitions }, createdBy, alteredBy, ...(creators && { creators }) }
}

function readPlacement({ voters, ...stored }: PartitionPlacement): PartitionPlacement {
  const placement = withDefaults(stored, { configuration: 1, learners: [], change: undefined })
  return voters === undefined ? placement : { ...placement, voters }
}
