import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { CheckOutcome } from '../prepare.ts'
import { kafkaTool } from './java.ts'
import { Scene } from './scene.ts'

/** A command without the brokers' address, and what it must print. Each builds on those before it. */
const STEPS: readonly (readonly [command: string, output: RegExp])[] = [
  [
    `ClientCompatibilityTest --topic compatible --num-cluster-nodes 3 --expect-record-too-large-exception false
     --offsets-for-times-supported true --cluster-id-supported true --create-topics-supported true --describe-acls-supported true
     --describe-configs-supported true --idempotent-producer-supported true`,
    /SUCCESS/,
  ],
  ['BrokerApiVersionsCommand', /Produce\(0\): 0 to \d+/],
  ['MetadataQuorumCommand describe --status', /LeaderId:\s+[123]/],
  ['FeatureCommand describe', /transaction\.version.*FinalizedVersionLevel: 2/],
  [
    'TopicCommand --create --topic orders --partitions 1 --replication-factor 3 --config segment.ms=600000',
    /Created topic orders/,
  ],
  [
    'ProducerPerformance --topic orders --num-records 100 --record-size 10 --throughput -1',
    /^100 records sent/m,
  ],
  ['TopicCommand --alter --topic orders --partitions 2', /^$/],
  ['ConfigCommand --alter --topic orders --add-config retention.ms=86400000', /Completed updating config/],
  ['ConfigCommand --describe --topic orders', /retention\.ms=86400000/],
  ['ConfigCommand --describe --broker 1 --all', /All configs for broker 1/],
  [
    'TopicCommand --describe --topic orders',
    /PartitionCount: 2\s+ReplicationFactor: 3.*segment\.ms=600000[^]*Isr: \d,\d,\d/,
  ],
  ['DeleteRecordsCommand --offset-json-file trim.json', /orders-0\s+low_watermark: 7/],
  ['GetOffsetShell --topic orders --time earliest', /^orders:0:7\norders:1:0$/],
  ['LogDirsCommand --describe --topic-list orders', /"partition":"orders-0","size":\d+/],
  [
    'LeaderElectionCommand --election-type preferred --topic orders --partition 0',
    /Valid replica already elected|Successfully completed/,
  ],
  ['reassign.ReassignPartitionsCommand --list', /No partition reassignments found/],
  [
    'consumer.ConsoleConsumer --topic orders --group billing --from-beginning --max-messages 3',
    /^(?:[A-Z]{10}\n?){3}$/,
  ],
  ['consumer.group.ConsumerGroupCommand --describe --group billing', /billing\s+orders\s+0\s+10\s+100\s+90/],
  [
    'consumer.group.ConsumerGroupCommand --reset-offsets --group billing --topic orders:0 --shift-by 5 --execute',
    /orders\s+0\s+15/,
  ],
  [
    'consumer.group.ShareGroupCommand --reset-offsets --group jobs --topic orders --to-earliest --execute',
    /orders\s+0\s+7/,
  ],
  ['consumer.ConsoleShareConsumer --topic orders --group jobs --max-messages 93', /^(?:[A-Z]{10}\n?){93}$/],
  ['consumer.group.ShareGroupCommand --describe --group jobs', /jobs\s+orders\s+0\s+100\b/],
  ['GroupsCommand --list', /^(?=[^]*billing\s+Classic)(?=[^]*jobs\s+Share)/],
  ['consumer.group.ConsumerGroupCommand --delete --group billing', /was successful/],
  [
    'ProducerPerformance --topic compatible --num-records 10 --record-size 10 --throughput -1 --transactional-id loader',
    /^10 records sent/m,
  ],
  ['TransactionsCommand list', /loader\s+\d+\s+\d+\s+CompleteCommit/],
  ['TransactionsCommand describe --transactional-id loader', /loader.*CompleteCommit/],
  [
    'TransactionsCommand describe-producers --topic orders --partition 0',
    /LastSequence.*\n\d+\s+0\s+\S+\s+99\b/,
  ],
  ['TransactionsCommand find-hanging --broker-id 1', /^Topic.*$/],
  ['TopicCommand --delete --topic orders', /^$/],
  ['TopicCommand --list --exclude-internal', /^(?![^]*orders)[^]*compatible/],
]

/** Runs all steps, also after a failure, and reports those that failed. */
export function checkWithKafkaCommands(): Promise<CheckOutcome> {
  return Scene.run(
    async (scene) => {
      const trim = { version: 1, partitions: [{ topic: 'orders', partition: 0, offset: 7 }] }
      writeFileSync(join(scene.folder, 'trim.json'), JSON.stringify(trim))
      const failures: string[] = []
      for (const [command, expected] of STEPS) {
        const tool = scene.start(
          kafkaTool(command.replace(/^\S+/, `$& --bootstrap-server ${scene.bootstrap}`)),
        )
        await tool.finish(90_000).then(
          (output) => expected.test(output.trim()) || failures.push(`${command} printed:\n${output}`),
          (error: unknown) => failures.push(`${command}: ${String(error)}`),
        )
      }
      assert.ok(failures.length === 0, failures.join('\n\n'))
      return `ClientCompatibilityTest and ${STEPS.length - 1} commands printed what they must`
    },
    { '--auto-create-topics': 'true' },
  )
}
