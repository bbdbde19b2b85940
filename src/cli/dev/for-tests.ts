// `synod dev --for-tests`: the cluster behind `synod/testing` and the pytest fixture. docs/guides/testing.md describes its lines of JSON.
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { messageOf } from '../../base/errors.ts'
import { jsonFieldsOf } from '../../base/json.ts'
import { checkedSegment } from '../client/calls.ts'
import { ClusterClient, dataOf } from '../client/cluster-client.ts'
import { withRetries } from '../client/retry.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { stopRequest } from '../process/signals.ts'
import { Supervisor } from '../supervisor/supervisor.ts'
import { brokerSpecs, type BrokerOptions } from './broker-specs.ts'
import { secretCredentials } from './cluster-file.ts'
import { prepareCluster, type ClusterRequest } from './prepare.ts'
import { untilReady } from './watch.ts'

const LEADER_RETRY = { forMs: 10_000, note: () => {} }

/** Runs when the brokers are ready, before that is reported. Resolves with the secrets of the API keys that it has created, by name. */
export type SetUp = (
  urls: readonly string[],
  clusterSecret: string,
) => Promise<Readonly<Record<string, string>>>

/** Runs until the standard input closes, which it also does when the test's process is killed. Then removes the brokers and their data. */
export async function runForTests(
  options: BrokerOptions & ClusterRequest,
  output: Output,
  setUp: SetUp,
): Promise<void> {
  const stopRequested = stopRequest(() => {})
  const folder = mkdtempSync(join(tmpdir(), 'synod-cluster-'))
  try {
    const { cluster } = await prepareCluster(folder, { ...options, port: 0 })
    const supervisor = new Supervisor(brokerSpecs(folder, cluster, options, undefined), {
      restartDelayMs: undefined,
      killAfterMs: 0,
      onEvent: () => {},
    })
    let isStopping = false
    const reply = (line: object): void => {
      // A call that the stop has cut short would report a failure of the brokers.
      if (!isStopping) output.line(JSON.stringify(line))
    }
    const start = async (): Promise<void> => {
      await startBrokers(supervisor)
      const apiKeys = await setUp(
        supervisor.running.map(({ url }) => url),
        cluster.clusterSecret,
      )
      reply({
        folder,
        apiKeys,
        brokers: supervisor.running.map(({ id, url, kafka }) => ({ id, url, kafka })),
      })
    }
    const started = start()
    let previous = started.catch(() => {})
    const input = createInterface({ input: process.stdin }).on('line', (text) => {
      previous = previous
        .then(() => execute(jsonFieldsOf(text), supervisor, cluster.clusterSecret))
        .then(reply, (error: unknown) => reply({ error: messageOf(error) }))
    })
    const ended = Promise.race([once(input, 'close'), stopRequested])
    try {
      await Promise.race([ended, started.then(() => ended)])
    } finally {
      isStopping = true
      supervisor.kill()
      await supervisor.stop()
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

async function startBrokers(supervisor: Supervisor): Promise<void> {
  await supervisor.start()
  await untilReady(supervisor.running)
}

async function execute(
  { command, broker, topic, partition = 0 }: Readonly<Record<string, unknown>>,
  supervisor: Supervisor,
  clusterSecret: string,
): Promise<object> {
  switch (command) {
    case 'leader':
      if (typeof topic !== 'string' || typeof partition !== 'number')
        throw new Error('Give the name of a topic, and optionally the number of a partition.')
      return { broker: await leaderOf(topic, partition, supervisor, clusterSecret) }
    case 'kill':
      if (typeof broker !== 'string' && typeof broker !== 'number')
        throw new Error("Give the id of a broker, such as '1'. If it comes from leaderOf, await that call.")
      await supervisor.killBroker(String(broker))
      return {}
    case 'restart':
      await startBrokers(supervisor)
      return {}
    default:
      throw new Error('Each line must be a JSON object whose "command" is kill, restart or leader.')
  }
}

/** Waits for a leader that is running, because the brokers go on naming a killed one for a moment. */
async function leaderOf(
  topic: string,
  partition: number,
  supervisor: Supervisor,
  clusterSecret: string,
): Promise<string> {
  const { running } = supervisor
  if (running.length === 0) throw new Error('No broker is running. Restart them first.')
  // The secret also works after a test has closed the cluster by creating an API key.
  const urls = running.map(({ url }) => url)
  const { api } = new ClusterClient(urls, secretCredentials(clusterSecret))
  const params = { path: { topic: checkedSegment(topic) }, query: { consistency: 'linearizable' as const } }
  return withRetries(LEADER_RETRY, async () => {
    const { partitions } = await dataOf(api.GET('/v1/topics/{topic}', { params }))
    if (partitions[partition] === undefined)
      throw new Error(
        `The topic ${topic} has no partition ${partition}. Its last is ${partitions.length - 1}.`,
      )
    const leader = running.find(({ id }) => id === partitions[partition]!.leader)
    if (leader !== undefined) return leader.id
    throw new CommandError(
      EXIT.tryAgain,
      `${topic}/${partition} has no leader. A majority of its replicas must run.`,
    )
  })
}
