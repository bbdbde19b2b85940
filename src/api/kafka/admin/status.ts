import type { VoterProgress } from '../../../base/status.ts'
import { KafkaNodes } from '../brokers.ts'
import { kafkaApi } from '../handler.ts'
import { KafkaError } from '../wire/errors.ts'
import { placementsOf } from './replicas.ts'

/** Kafka's name for the log of the metadata. */
const METADATA_TOPIC = '__cluster_metadata'

const describeLogDirs = kafkaApi('DescribeLogDirs', {
  scope: 'cluster',
  handle({ topics: asked }, call) {
    const { caller } = call
    caller.authorize({ rule: 'observe' })
    const { broker } = caller.ports.cluster
    const disk = caller.ports.statistics.disk()
    const topics = placementsOf(call, asked).map(({ topic, placements }) => ({
      name: topic.name,
      partitions: placements
        .filter(({ replicas, learners }) => replicas.includes(broker) || learners.includes(broker))
        .map(({ partition, group }) => ({
          partitionIndex: partition,
          partitionSize: disk.replicaBytes(group),
        })),
    }))
    // Report one log directory with a made-up path. A broker has one store, and no API reveals its real path.
    const store = { logDir: '/synod', totalBytes: disk.sizeBytes, usableBytes: disk.freeBytes }
    return { results: [{ ...store, topics: topics.filter(({ partitions }) => partitions.length > 0) }] }
  },
  reject: (_request, failure) => failure,
})

/** Reports Paxos slots as Kafka's offsets, and the ballot's round as the leader epoch. */
const describeQuorum = kafkaApi('DescribeQuorum', {
  scope: 'cluster',
  async handle({ topics }, call) {
    call.caller.authorize({ rule: 'observe' })
    if (topics.length !== 1 || topics[0]!.topicName !== METADATA_TOPIC)
      throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `Ask for ${METADATA_TOPIC}, and for no other topic.`)
    const { answeredBy, ballot, chosen, replicas, voters } = await call.caller.ports.cluster.paxos()
    const isVoter = (replica: VoterProgress) => voters.some(({ broker }) => broker === replica.broker)
    const partition = {
      errorMessage: null,
      leaderId: answeredBy,
      leaderEpoch: Number(ballot.split('.')[1]),
      highWatermark: chosen + 1,
      currentVoters: replicas.filter(isVoter).map((each) => replicaState(each, call.caller.wallMs())),
      observers: replicas
        .filter((replica) => !isVoter(replica))
        .map((each) => replicaState(each, call.caller.wallMs())),
    }
    const nodes = new KafkaNodes(call).all.map(({ nodeId, host, port }) => ({
      nodeId,
      listeners: [{ name: 'KAFKA', host, port }],
    }))
    return { errorMessage: null, topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }], nodes }
  },
  reject: (_request, failure) => failure,
})

function replicaState({ broker, acceptedSlot, lagMs, state }: VoterProgress, nowMs: number) {
  const atMs = state === 'unreachable' ? -1 : Math.round(nowMs - lagMs)
  return {
    replicaId: broker,
    logEndOffset: acceptedSlot + 1,
    lastFetchTimestamp: atMs,
    lastCaughtUpTimestamp: atMs,
  }
}

export const STATUS_APIS = [describeLogDirs, describeQuorum]
