// Sends the same seeded sequences of requests to one broker of Apache Kafka and to one of Synod, and compares the responses.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { withCluster } from '../../cluster.ts'
import type { CheckOutcome } from '../../prepare.ts'
import { formatApacheKafka } from '../apache-kafka.ts'
import { Program } from '../program.ts'
import { rebalanceClassicGroup } from './classic.ts'
import { compare, type Difference, type Transcript } from './compare.ts'
import { rebalanceConsumerGroup } from './consumers.ts'
import { explains, knownDifferences, outdatedRows, PAGE } from './known.ts'
import { commitWithoutMembers } from './offsets.ts'
import { produceAndFetch } from './records.ts'
import { Session, type Subject } from './session.ts'
import { administerTopics } from './topics.ts'
import { transact } from './transactions.ts'

const SEEDS = 60
const SUBJECTS: Readonly<Record<string, Subject>> = {
  topics: administerTopics,
  records: produceAndFetch,
  offsets: commitWithoutMembers,
  classic: rebalanceClassicGroup,
  consumers: rebalanceConsumerGroup,
  transactions: transact,
}

const KAFKA_SETTINGS = {
  // As in Synod.
  'auto.create.topics.enable': false,
  // One node is enough.
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'transaction.state.log.replication.factor': 1,
  'transaction.state.log.min.isr': 1,
  // No response depends on a timer or on a background thread.
  'log.initial.task.delay.ms': 86_400_000,
  'offsets.retention.check.interval.ms': 86_400_000,
  'group.initial.rebalance.delay.ms': 0,
  'group.consumer.assignment.interval.ms': 0,
  'group.consumer.assignor.offload.enable': false,
  // Nothing waits for further requests.
  'group.coordinator.append.linger.ms': 0,
  'controller.quorum.append.linger.ms': 0,
}

export function checkDifferences(): Promise<CheckOutcome> {
  return withCluster(
    async (cluster, folder) => {
      const { addresses, commands } = await formatApacheKafka(folder, 1, undefined, KAFKA_SETTINGS)
      const node = new Program(commands[0]!, folder)
      try {
        const [kafka, synod] = await Promise.all([
          playAll(addresses[0]!),
          playAll(cluster.kafkaAddresses[0]!),
        ])
        assert.deepEqual([...cluster.unexpectedEnds, ...cluster.brokenInvariants], [])
        return { kind: 'passed', sentence: judge(kafka, synod, folder) }
      } finally {
        await node.kill()
      }
    },
    { brokers: 1, isDirect: true, hasKafkaPort: true, flags: {} },
  )
}

/** One sequence runs at a time, because Kafka checks concurrent transactional writes together, and gives all the errors of one version. */
async function playAll(address: string): Promise<Transcript[]> {
  await awaitCoordinators(address)
  const transcripts = []
  for (const subject of Object.keys(SUBJECTS))
    for (let seed = 1; seed <= SEEDS; seed++) transcripts.push(await play(address, subject, seed))
  return transcripts
}

async function play(address: string, subject: string, seed: number): Promise<Transcript> {
  const session = new Session(address, subject, seed)
  await SUBJECTS[subject]!(session).finally(() => session.close())
  return session
}

async function awaitCoordinators(address: string): Promise<void> {
  const session = new Session(address, 'start', 0)
  const key = session.prefix
  const succeeded = (results: readonly { errorCode: number }[]) => results[0]!.errorCode === 0
  for (const keyType of [0, 1])
    await session.until('FindCoordinator', { keyType, coordinatorKeys: [key] }, ({ coordinators }) =>
      succeeded(coordinators),
    )
  await session.until('OffsetFetch', { groups: [{ groupId: key }] }, ({ groups }) => succeeded(groups))
  await session.until('InitProducerId', { transactionalId: key, transactionTimeoutMs: 1_000 }, (response) =>
    succeeded([response]),
  )
  session.close()
}

/** Throws unless the differences are exactly those of the manual. */
function judge(kafka: readonly Transcript[], synod: readonly Transcript[], folder: string): string {
  const results = kafka.map((transcript, at) => compare(transcript, synod[at]!))
  const differences = results.flatMap((result) => result.differences)
  const rows = knownDifferences()
  const unlisted = differences.filter((difference) => !rows.some((row) => explains(row, difference)))
  const faults = [...describeKinds(unlisted), ...outdatedRows(rows, differences)]
  if (faults.length > 0) {
    for (const [name, transcripts] of Object.entries({ kafka, synod }))
      writeFileSync(join(folder, `${name}.jsonl`), transcripts.flatMap(linesOf).join('\n'))
    assert.fail(
      `Fix Synod, or correct docs/${PAGE}. kafka.jsonl and synod.jsonl have all requests.\n${faults.join('\n')}`,
    )
  }
  const count = results.reduce((sum, result) => sum + result.count, 0)
  return `${count} responses in ${results.length} sequences differ only in the ${rows.length} ways that the manual lists`
}

/** One line for each kind of difference, with an example. */
function describeKinds(differences: readonly Difference[]): Iterable<string> {
  const lines = differences.map(({ exchange: { api, oddity }, place, path, kafka, synod }) => {
    const kind = `| ${api} | ${oddity} | ${path.at(-1)} | ${kafka} | ${synod} |`
    return [kind, `${kind} is not listed: ${path.join('/')} in ${place}`] as const
  })
  return new Map(lines).values()
}

function linesOf({ prefix, exchanges }: Transcript): string[] {
  return exchanges.map((exchange, at) => JSON.stringify({ place: `${prefix}${at}`, ...exchange }))
}
