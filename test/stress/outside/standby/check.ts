// The drill of docs/guides/second-region.md under load: a planned switch from the east to the west, and then the loss of the west.
import assert from 'node:assert/strict'
import { metric } from '../../../../bench/support/metrics.ts'
import type { BackupSummary } from '../../../../src/cli/backup/catalog.ts'
import { commandsAt } from '../../../cli/run-command.ts'
import { RunningSynod } from '../../../cli/running-synod.ts'
import { within } from '../../../support/eventually.ts'
import { call } from '../../../system/api.ts'
import type { ChaosCluster } from '../../chaos/chaos-cluster.ts'
import { assertSameRecords, PATIENCE_MS } from '../archive/orders.ts'
import { withCluster } from '../cluster.ts'
import type { CheckOutcome } from '../prepare.ts'
import { withMinio } from '../s3/minio.ts'
import { Clients, createTopics, TOPICS, type Receipt, type StoredRecord, type Topic } from './traffic.ts'

const EVERY_MS = 10_000
const LOSS_MS_MAX = 30_000
const AGE = 'synod_standby_age_seconds'

type Backup = Pick<BackupSummary, 'id' | 'createdAt'>
const startOf = ({ createdAt }: Backup): number => Date.parse(createdAt)
const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
const lineOf = ({ topic, partition, offset, text }: StoredRecord): string =>
  `${topic}/${partition}@${offset}=${text}`

export async function checkStandby(): Promise<CheckOutcome> {
  const sentence = await withMinio('regions', () =>
    withRegion('east', (east) =>
      withRegion('west', async (west) => {
        await createTopics(east.cluster)
        const switched = await switchAsPlanned(east, west)
        for (const topic of TOPICS) await commandsAt(...east.cluster.urls)(`topic delete ${topic} --yes`)
        return `${switched} ${await loseSource(west, east)}`
      }),
    ),
  )
  return { kind: 'passed', sentence }
}

async function switchAsPlanned(source: Region, standby: Region): Promise<string> {
  const { producers, consumers, backups, follower } = await startCopying(source, standby)
  await consumers.stop()
  await source.backup('create', standby.target, '--close').exitsWith(0)
  await producers.untilRefused()
  const { notes } = await promote(standby)
  assert.match(notes, /no record is lost/)
  await producers.stop()

  const records = await standby.read()
  assert.deepEqual(missingFrom(records, source.receipts), [], 'A planned switch loses no receipt.')
  assertSameRecords('The promoted cluster', records.map(lineOf), (await source.read()).map(lineOf))
  await checkWork(standby, records)
  assert.match((await backups.exitsWith(1)).notes, /was promoted from/)
  assert.match((await follower.exitsWith(1)).notes, /so this follower stops/)
  const receipts = source.receipts.splice(0)
  standby.receipts.unshift(...receipts)
  return `A planned switch kept all ${receipts.length} receipts.`
}

async function loseSource(source: Region, standby: Region): Promise<string> {
  const { producers, backups, follower } = await startCopying(source, standby)
  // A disaster costs most when the next backup is due. If a busy machine has delayed the backups, this waits for a timely one. So the
  // limit fails only if they are always late.
  await producers.until(() => {
    const newestMs = startOf(backups.results.at(-1)!)
    assert.ok(source.receipts.at(-1)!.atMs - newestMs > 0.9 * EVERY_MS, 'The clients get receipts.')
    assert.ok(
      Date.now() - newestMs < LOSS_MS_MAX,
      `The newest backup is ${seconds(Date.now() - newestMs)} old.`,
    )
  })
  const lostAtMs = Date.now()
  await source.destroy()
  const newest = backups.results.at(-1)!
  await checkAge(standby, follower)

  const { id } = await (await promote(standby)).result()
  // The kill may have come between a backup and its line of output.
  assert.ok(id >= newest.id, `The promotion took ${id}, although ${newest.id} was finished.`)
  const records = await standby.read()
  const lost = missingFrom(records, source.receipts)
  assert.deepEqual(
    lost.filter(({ atMs }) => atMs < startOf(newest)),
    [],
    'All receipts from before the backup are there.',
  )
  const lossMs = lostAtMs - Math.min(lostAtMs, ...lost.map(({ atMs }) => atMs))
  assert.ok(lossMs <= LOSS_MS_MAX, `The last ${seconds(lossMs)} are missing.`)
  await checkWork(standby, records)
  assert.match((await follower.exitsWith(1)).notes, /so this follower stops/)
  return `A disaster lost the last ${seconds(lossMs)}, ${lost.length} of ${source.receipts.length} receipts. No transaction was torn, and no group skipped a record`
}

/** Returns when the standby has appended a backup to its first copy, and has new work of every client. */
async function startCopying(source: Region, standby: Region) {
  const earlierCount = source.receipts.length
  const [producers, consumers] = [source.clients().produce(), source.clients().consume()]
  const backups = source.backup('create', standby.target, '--every', '10s')
  const follower = standby.backup('restore', standby.target, '--follow')
  await consumers.until(() => {
    const kinds = source.receipts
      .slice(earlierCount)
      .map(({ topic, text }) => `${topic} ${text.split('-')[0]}`)
    for (const kind of ['events events', 'done jobs', 'done kafka'])
      assert.ok(kinds.includes(kind), `No receipt for ${kind}.`)
  })
  await untilArchived(source)
  const afterMs = Math.max(Date.now(), startOf(await follower.result()))
  await follower.result((backup) => startOf(backup) > afterMs)
  await checkAge(standby, follower)
  await untilArchived(standby)
  const times = backups.results.map((backup) => seconds(backup.printedMs - startOf(backup)))
  console.log(`The standby follows ${standby.target}. The backups took ${times.join(', ')}.`)
  return { producers, consumers, backups, follower }
}

async function promote(standby: Region): Promise<RunningSynod<Backup>> {
  const promotion = await standby
    .backup('restore', standby.target, '--promote', '--api-keys', 'all')
    .exitsWith(0)
  console.log(promotion.notes.trimEnd())
  for (const url of standby.cluster.urls)
    await within(PATIENCE_MS, async () =>
      assert.equal(await metric({ url }, AGE), NaN, 'Only a standby has an age.'),
    )
  return promotion
}

/** Each broker reports the age of the backup that the follower has copied last. */
async function checkAge({ cluster }: Region, follower: RunningSynod<Backup>): Promise<void> {
  for (const url of cluster.urls)
    await within(PATIENCE_MS, async () => {
      const ageMs = 1_000 * (await metric({ url }, AGE))
      const expectedMs = Date.now() - startOf(follower.results.at(-1)!)
      assert.ok(
        Math.abs(ageMs - expectedMs) < 1_000,
        `${AGE} is ${seconds(ageMs)}, not ${seconds(expectedMs)}.`,
      )
    })
}

function untilArchived({ cluster }: Region): Promise<void> {
  return within(PATIENCE_MS, async () => {
    const { body } = await call(cluster.urls[0]!, '/v1/topics/events/files')
    assert.ok((body['items'] as unknown[]).length > 0, 'The archive has files.')
  })
}

/** Checks the transactions among the records of a promoted cluster, and lets its groups finish their work. */
async function checkWork(region: Region, promoted: readonly StoredRecord[]): Promise<void> {
  const textsOf = (topic: Topic, records = promoted) =>
    records.filter((each) => each.topic === topic).map(({ text }) => text)
  assert.deepEqual(textsOf('middle').toSorted(), textsOf('ledger').toSorted(), 'No transaction is torn.')
  assert.deepEqual(
    promoted.filter(({ text }) => text.startsWith('aborted')),
    [],
  )
  const consumers = region.clients().consume()
  await consumers.until(() => {
    const done = new Set([...textsOf('done'), ...textsOf('done', region.receipts)])
    const skipped = [...textsOf('jobs'), ...textsOf('middle')].filter((text) => !done.has(text))
    assert.deepEqual(skipped, [], 'No group skips a record.')
  })
  await consumers.stop()
  // A group that has lost its position would skip nothing either.
  for (const output of ['middle', 'done'] as const) {
    const repeated = new Set(textsOf(output, region.receipts))
    assert.ok(
      textsOf(output).some((text) => text.startsWith('jobs') && !repeated.has(text)),
      `The group that writes ${output} has started over.`,
    )
  }
}

function missingFrom(records: readonly StoredRecord[], receipts: readonly Receipt[]): Receipt[] {
  const lines = new Set(records.map(lineOf))
  return receipts.filter((receipt) => !lines.has(lineOf(receipt)))
}

function withRegion<Result>(name: string, use: (region: Region) => Promise<Result>): Promise<Result> {
  const options = {
    isDirect: true,
    hasKafkaPort: true,
    flags: { '--archive-target': `s3://regions/archive-${name}` },
  }
  return withCluster(async (cluster) => {
    const region = new Region(name, cluster)
    try {
      const result = await use(region)
      assert.deepEqual([...cluster.unexpectedEnds, ...cluster.brokenInvariants], [])
      return result
    } finally {
      await region.destroy()
    }
  }, options)
}

/** A cluster, with the commands and the clients beside it. */
class Region {
  readonly cluster: ChaosCluster
  /** The backups that this cluster follows as a standby. */
  readonly target: string
  /** The records that this cluster must have. */
  readonly receipts: Receipt[] = []
  readonly #ends: (() => Promise<void>)[] = []

  constructor(name: string, cluster: ChaosCluster) {
    this.cluster = cluster
    this.target = `s3://regions/to-${name}`
  }

  backup(...args: readonly string[]): RunningSynod<Backup> {
    const command = new RunningSynod<Backup>(this.cluster.urls, 'backup', ...args, '--retry-for', '3m')
    this.#ends.push(() => command.end('SIGKILL'))
    return command
  }

  clients(): Clients {
    const clients = new Clients(this.cluster, this.receipts)
    this.#ends.push(() => clients.abandon())
    return clients
  }

  async read(): Promise<StoredRecord[]> {
    const run = commandsAt(...this.cluster.urls)
    const exports = await Promise.all(TOPICS.map((topic) => run(`topic export ${topic}`)))
    const lines = exports.flatMap((text) => text.split('\n')).filter((line) => line.startsWith('{'))
    return lines.map((line) => JSON.parse(line) as StoredRecord)
  }

  /** Sends SIGKILL to all its processes at once. */
  async destroy(): Promise<void> {
    await Promise.all([this.cluster.stop(), ...this.#ends.map((end) => end())])
  }
}
