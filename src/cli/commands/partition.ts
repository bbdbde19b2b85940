import { InvalidArgumentError, type Command } from 'commander'
import { sh } from '../../base/codec/shell-word.ts'
import { isInternalTopic } from '../../base/topic.ts'
import { dataOf } from '../client/cluster-client.ts'
import { parseWhole } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { waitFor, type WaitOptions } from './operation.ts'
import { withAdminOptions } from './options.ts'

interface MoveOptions extends WaitOptions {
  readonly leader?: number
  readonly replicas?: string[]
}

type ResetOptions = Pick<WaitOptions, 'cluster' | 'json'> & { readonly yes?: boolean }

const PARTITION = '/v1/topics/{topic}/partitions/{partition}'

export function addPartition(program: Command, output: Output): void {
  const partition = program
    .command('partition')
    .description('move the replicas or the leadership of a partition')

  withAdminOptions(
    partition
      .command('move')
      .description('move a partition to other brokers, or its leadership to another replica')
      .argument('<topic>')
      .argument('<partition>', 'partition number', parseWhole),
  )
    .option('--leader <broker>', 'id of the new leader', parseWhole)
    .option('--replicas <brokers>', 'ids of the new replicas, preferred leader first: 1,2,4', brokers)
    .option('--no-wait', 'only start the operation')
    .action((topic: string, number: number, options: MoveOptions) => move(topic, number, options, output))

  withAdminOptions(
    partition
      .command('reset')
      .description('empty a partition of an internal topic that has stopped')
      .argument('<topic>')
      .argument('<partition>', 'partition number', parseWhole),
  )
    .option('--yes', 'confirm that its contents are lost')
    .action((topic: string, number: number, options: ResetOptions) => reset(topic, number, options, output))
}

function brokers(text: string): string[] {
  const ids = text.split(',').map((id) => id.trim())
  if (ids.every((id) => /^\d{1,5}$/.test(id))) return ids
  throw new InvalidArgumentError('Expected broker ids separated by commas, such as 1,2,4.')
}

async function move(topic: string, partition: number, options: MoveOptions, output: Output): Promise<void> {
  const { cluster, leader, replicas } = options
  if ((leader === undefined) === (replicas === undefined))
    throw new CommandError(EXIT.usage, 'Specify either --leader or --replicas.')
  const params = { path: { topic, partition } }
  if (replicas !== undefined) {
    const call = cluster.api.PUT(`${PARTITION}/replicas`, { params, body: { brokers: replicas } })
    return waitFor(await dataOf(call), options, output)
  }
  const answer = await dataOf(
    cluster.api.POST(`${PARTITION}/leader`, { params, body: { broker: String(leader) } }),
  )
  output.line(
    options.json === true
      ? JSON.stringify({ topic, partition, leader: answer.broker })
      : `Broker ${answer.broker} is about to lead partition ${partition} of ${topic}.`,
  )
}

async function reset(topic: string, partition: number, options: ResetOptions, output: Output): Promise<void> {
  // Only internal topics can be reset, so only they need --yes. For any other topic, the broker refuses and says what to do instead.
  if (options.yes !== true && isInternalTopic(topic))
    throw new CommandError(
      EXIT.usage,
      `A reset permanently removes all that ${topic}/${partition} holds. A stopped partition cannot count its contents.`,
      {
        hint: `Read docs/guides/recovery.md#a-stopped-partition. To confirm, run: ${sh`synod partition reset ${topic} ${partition} --yes`}`,
      },
    )
  await options.cluster.api.POST(`${PARTITION}/reset`, { params: { path: { topic, partition } } })
  output.line(
    options.json === true
      ? JSON.stringify({ topic, partition })
      : `${topic}/${partition} is empty, and works again.`,
  )
}
