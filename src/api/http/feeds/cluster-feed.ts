import { timeText } from '../records/timestamp.ts'
import { permits } from '../../../services/access/requirements.ts'
import type {
  BrokerSummary,
  ClusterEvent,
  ClusterSnapshot,
} from '../../../services/insight/port/cluster-events.ts'
import { leadershipJson } from '../api/leadership.ts'
import { operationJson } from '../api/operation-json.ts'
import { CLUSTER_EVENT_SCHEMAS, type ClusterEventJson } from './cluster-schemas.ts'
import type { FeedDefinition } from './feed.ts'

/** A long history is converted and written in pieces of this size, so a client that does not read holds only one piece. */
const PIECE_EVENTS_MAX = 250
/** A feed takes as much memory as this many readers of a partition. */
const READER_PLACES = 3

export const CLUSTER_FEED: FeedDefinition = {
  rule: 'credentials',
  schemas: CLUSTER_EVENT_SCHEMAS,
  async *open({ ports, meter, account }, { after }, signal) {
    const feed = ports.cluster.watch({
      after,
      signal,
      // The meter always has the caller's current rights.
      seesTopic: (topic) => permits(meter.principal.grants, 'see-topic', { topic }),
      seesOperations: () => permits(meter.principal.grants, 'observe'),
    })
    const places = account.take('readers', READER_PLACES)
    try {
      for await (const { events, cursor } of feed) {
        for (let start = 0; start < events.length; start += PIECE_EVENTS_MAX) {
          const end = start + PIECE_EVENTS_MAX
          // Only the last piece has a cursor, so a client that resumes never misses an event.
          yield {
            events: events.slice(start, end).map(eventJson),
            cursor: end < events.length ? undefined : cursor,
          }
        }
      }
    } finally {
      places.release()
    }
  },
}

function eventJson(event: ClusterEvent): ClusterEventJson {
  const time = timeText(event.timeMs)
  const { type } = event
  switch (type) {
    case 'snapshot':
      return { type, time, ...snapshotJson(event) }
    case 'broker':
      return { type, time, broker: String(event.broker), state: event.state, cause: event.cause }
    case 'leader':
      return {
        type,
        time,
        topic: event.topic,
        partition: event.partition,
        ...leadershipJson(event.leadership),
      }
    case 'controller':
      return { type, time, ...leadershipJson(event.leadership) }
    case 'replica': {
      const { topic, partition, broker, isLagging } = event
      return {
        type,
        time,
        topic,
        partition,
        broker: String(broker),
        state: isLagging ? 'lagging' : 'in-sync',
      }
    }
    case 'topic':
      return { type, time, topic: event.topic, change: event.change, partitionCount: event.partitionCount }
    case 'operation':
      return { type, time, operation: operationJson(event.operation) }
  }
}

function snapshotJson(snapshot: ClusterSnapshot) {
  return {
    broker: String(snapshot.broker),
    reset: snapshot.isReset,
    controller: snapshot.controller?.toString(),
    majority: snapshot.hasMajority,
    brokers: snapshot.brokers.map(brokerJson),
    topicCount: snapshot.topicCount,
    partitionCount: snapshot.partitionCount,
    copies: [...snapshot.copies],
    topics: snapshot.topics?.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((partition) => ({ ...partition, leader: partition.leader?.toString() })),
    })),
    operations: snapshot.operations.map(operationJson),
  }
}

function brokerJson({ id, publicUrl, sinceMs, isVoter, membership, ...rest }: BrokerSummary) {
  return {
    id: String(id),
    url: publicUrl,
    ...rest,
    since: sinceMs === undefined ? undefined : timeText(sinceMs),
    membership: membership === 'active' ? ('active' as const) : ('draining' as const),
    voter: isVoter,
  }
}
