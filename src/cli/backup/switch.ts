// The source's side of a switch to a standby, and the two files in the target by which the sides tell each other of it.
import { sh } from '../../base/codec/shell-word.ts'
import { mapConcurrently } from '../../base/collections.ts'
import { jsonFieldsOf } from '../../base/json.ts'
import type { ObjectStore } from '../../base/object-store/store.ts'
import { transactionName } from '../../services/log/port/transaction.ts'
import { withRetries } from '../client/retry.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { readTopicBounds } from './bounds.ts'
import { chosenTopics } from './cut.ts'
import { BLOCKS_AT_ONCE, type BackupJob } from './job.ts'

const CLOSED_FILE = 'switch/closed.json'
export const PROMOTED_FILE = 'switch/promoted.json'

export interface Closing {
  /** The topics that `--close` has closed. Backups save them as open, unlike those that their owners have closed. */
  readonly topicIds: readonly string[]
  /** All partitions are sealed, and their transactions have ended. */
  readonly isFinished: boolean
}

/** The standby that was promoted from a target. */
export interface Successor {
  readonly clusterId: string
  readonly promotedAt: string
}

/** Ends the backups of a former source, which would otherwise delete the backup that the standby is restoring. */
export class PromotedTargetError extends CommandError {
  constructor({ target }: ObjectStore, { clusterId, promotedAt }: Successor, hint: string) {
    super(
      EXIT.refused,
      `The cluster ${clusterId} was promoted from ${target} at ${promotedAt}, so nothing was changed.`,
      { hint },
    )
  }
}

export async function readClosing(store: ObjectStore): Promise<Closing> {
  const { topicIds, isFinished } = (await readNote(store, CLOSED_FILE)) ?? {}
  return { topicIds: Array.isArray(topicIds) ? topicIds : [], isFinished: isFinished === true }
}

export async function readSuccessor(store: ObjectStore): Promise<Successor | undefined> {
  const note = await readNote(store, PROMOTED_FILE)
  const text = (value: unknown) => (typeof value === 'string' ? value.slice(0, 40) : 'unknown')
  return note && { clusterId: text(note['clusterId']), promotedAt: text(note['promotedAt']) }
}

export function writeSuccessor(store: ObjectStore, successor: Successor): Promise<void> {
  return writeNote(store, PROMOTED_FILE, successor)
}

/** Errors: PromotedTargetError. */
export async function requireNoSuccessor(store: ObjectStore): Promise<void> {
  const successor = await readSuccessor(store)
  if (successor === undefined) return
  throw new PromotedTargetError(
    store,
    successor,
    'That cluster has replaced the source, so keep clients away from the source. This target takes no more backups: choose a new one.',
  )
}

/**
 * Closes the chosen topics, and returns when no record can be added to them. It is safe to repeat. Errors: `tryAgain` if a transaction
 * stays open for `waitMs`.
 */
export async function closeTopics(
  job: BackupJob,
  patterns: readonly string[] | undefined,
  waitMs: number,
): Promise<void> {
  const { cluster, store } = job
  const topics = await chosenTopics(cluster, patterns)
  const open = topics.filter(({ config }) => !config.closed)
  const topicIds = [...new Set([...(await readClosing(store)).topicIds, ...open.map(({ id }) => id)])]
  // The list comes first, because a second run could not tell which topics the first one has closed.
  await writeNote(store, CLOSED_FILE, { topicIds, isFinished: false })
  await setClosed(job, open, true)
  await mapConcurrently(topics, BLOCKS_AT_ONCE, (topic) =>
    withRetries({ forMs: waitMs, note() {} }, async () => {
      const bounds = await readTopicBounds(cluster, topic, topic.partitionCount, { final: true })
      const [transaction] = bounds.flatMap((each) => each.open)
      if (transaction === undefined) return
      const name = transactionName(transaction)
      throw new CommandError(
        EXIT.tryAgain,
        `The transaction ${name} is still open in ${topic.name}, and could commit after the last backup.`,
        {
          hint: sh`Stop its producer, or run: synod transaction abort ${name}`,
        },
      )
    }),
  )
  await writeNote(store, CLOSED_FILE, { topicIds, isFinished: true })
}

/** Calls off a switch, and returns the names of the topics that are open again. Errors: PromotedTargetError, `refused`. */
export async function reopenTopics(job: BackupJob): Promise<string[]> {
  const { cluster, store } = job
  await requireNoSuccessor(store)
  const ids = new Set((await readClosing(store)).topicIds)
  const topics = (await chosenTopics(cluster, undefined)).filter(({ id }) => ids.has(id))
  if (topics.length === 0)
    throw new CommandError(
      EXIT.refused,
      `No topic of this cluster was closed for a switch through ${store.target}.`,
      {
        hint: 'Use the same target and the same cluster as for --close.',
      },
    )
  await writeNote(store, CLOSED_FILE, { topicIds: [...ids], isFinished: false })
  await setClosed(job, topics, false)
  await store.remove(CLOSED_FILE)
  return topics.map(({ name }) => name)
}

async function setClosed(
  { cluster }: BackupJob,
  topics: readonly { readonly name: string }[],
  closed: boolean,
): Promise<void> {
  await mapConcurrently(topics, BLOCKS_AT_ONCE, ({ name: topic }) =>
    cluster.api.PATCH('/v1/topics/{topic}', { params: { path: { topic } }, body: { config: { closed } } }),
  )
}

async function readNote(store: ObjectStore, name: string): Promise<Record<string, unknown> | undefined> {
  const bytes = await store.get(name)
  return bytes && jsonFieldsOf(bytes.toString())
}

function writeNote(store: ObjectStore, name: string, note: Closing | Successor): Promise<void> {
  return store.put(name, Buffer.from(`${JSON.stringify(note)}\n`))
}
