// The source's side of a switch to a standby, and the two files in the target by which the sides tell each other of it.
import { sh } from '../../base/codec/shell-word.ts'
import { mapConcurrently } from '../../base/collections.ts'
import { jsonFieldsOf } from '../../base/json.ts'
import type { ObjectStore } from '../../base/object-store/store.ts'
import type { ClusterRole } from '../../services/metadata/port/role.ts'
import { transactionName } from '../../services/log/port/transaction.ts'
import { listTopics } from '../client/calls.ts'
import type { ClusterClient } from '../client/cluster-client.ts'
import { withRetries } from '../client/retry.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { namesText } from '../process/text.ts'
import { readTopicBounds } from './bounds.ts'
import { isTopicChosen, omissionText, type BackupSummary } from './catalog.ts'
import { chosenTopics } from './cut.ts'
import type { Manifest } from './format.ts'
import { BLOCKS_AT_ONCE, type BackupJob } from './job.ts'
import { readRole, replaceRole } from './role.ts'

const CLOSED_FILE = 'switch/closed.json'
export const PROMOTED_FILE = 'switch/promoted.json'

/** What `--close` has done. */
interface Closing {
  readonly patterns: readonly string[]
  /** The last backup. Absent until the command has finished. */
  readonly last?: Pick<Manifest, 'cluster' | 'createdAt'> | undefined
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

/** Whether the backup has every record that the source has confirmed. Undefined if no planned switch has begun. */
export async function isFinalBackup(store: ObjectStore, backup: Manifest): Promise<boolean | undefined> {
  const closing = await readClosing(store)
  if (closing === undefined) return undefined
  const { patterns, last } = closing
  return (
    last?.cluster?.id === backup.cluster.id &&
    backup.createdAt >= last.createdAt &&
    backup.omitted === undefined &&
    (backup.selection ?? ['*']).every((pattern) => isTopicChosen(pattern, patterns))
  )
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

/** A switch is often made in a hurry, with two similar URLs at hand. Errors: `refused`. */
export function requireSource({ standby }: ClusterRole): void {
  if (standby !== undefined)
    throw new CommandError(EXIT.refused, 'This cluster is a standby, so nothing was changed.', {
      hint: 'Run the command beside the source.',
    })
}

/**
 * Closes the chosen topics, and calls `backUp` when no record can be added to them. It is safe to repeat. Errors: `tryAgain` if a
 * transaction stays open for `waitMs`, or if the backup is incomplete.
 */
export async function closeSource<Backup extends BackupSummary>(
  job: BackupJob,
  { chosen = ['*'], waitMs }: { readonly chosen: readonly string[] | undefined; readonly waitMs: number },
  backUp: () => Promise<Backup>,
): Promise<Backup> {
  const { cluster, store } = job
  const patterns = [...new Set([...((await readClosing(store))?.patterns ?? []), ...chosen])]
  await writeNote(store, CLOSED_FILE, { patterns })
  await replaceRole(cluster, (role) => {
    requireSource(role)
    return { closedTopics: [...new Set([...(role.closedTopics ?? []), ...patterns])] }
  })
  const topics = await chosenTopics(cluster, patterns)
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
          hint: sh`Stop its producer, or run: synod transaction abort ${name} --yes`,
        },
      )
    }),
  )
  const backup = await backUp()
  if (backup.omitted !== undefined) throw new CommandError(EXIT.tryAgain, omissionText(backup.omitted))
  await writeNote(store, CLOSED_FILE, {
    patterns,
    last: { cluster: backup.cluster, createdAt: backup.createdAt },
  })
  return backup
}

/**
 * Calls off a switch, or ends the role of a standby or a replaced source whose topics are deleted. Returns a sentence that says which.
 * It is safe to repeat after a failure. Errors: PromotedTargetError, `refused`.
 */
export async function reopenCluster({ cluster, store }: BackupJob): Promise<string> {
  const { standby, closedTopics: closed } = await readRole(cluster)
  if (standby !== undefined) {
    await giveUpStandby(cluster)
    return 'This cluster is no longer a standby.'
  }
  const successor = await readSuccessor(store)
  const { patterns } = (await readClosing(store)) ?? {}
  const isOver = successor !== undefined || patterns === undefined
  if (isOver && closed !== undefined && (await chosenTopics(cluster, closed)).length === 0) {
    await replaceRole(cluster, (role) => ({ standby: role.standby }))
    return 'This cluster is no longer closed, and its new topics take records.'
  }
  if (successor !== undefined)
    throw new PromotedTargetError(
      store,
      successor,
      'It is too late to call off the switch. To reuse the former source, first delete its closed topics.',
    )
  if (patterns === undefined)
    throw new CommandError(EXIT.refused, `No switch has begun through ${store.target}.`, {
      hint: 'Use the same target as for --close.',
    })
  // No backup may count as final once a topic is open.
  await writeNote(store, CLOSED_FILE, { patterns })
  await replaceRole(cluster, ({ closedTopics = [] }) => {
    const left = closedTopics.filter((pattern) => !patterns.includes(pattern))
    return { closedTopics: left.length === 0 ? undefined : left }
  })
  await store.remove(CLOSED_FILE)
  return 'The switch is called off, and the topics are open again.'
}

/** It requires that the copies are gone, so that a wrong URL cannot end a standby. */
async function giveUpStandby(cluster: ClusterClient): Promise<void> {
  await replaceRole(cluster, async ({ closedTopics }) => {
    const topics = await listTopics(cluster, '', { consistency: 'linearizable' })
    const copies = topics.filter(({ config }) => config.origin !== null).map(({ name }) => name)
    if (copies.length === 0) return { closedTopics }
    throw new CommandError(
      EXIT.refused,
      `This cluster is a standby with copies of ${namesText(copies)}, so nothing was changed.`,
      {
        hint: 'To call off a switch, run the command beside the source. To give up the standby, first stop its follower and delete those topics.',
      },
    )
  })
}

async function readClosing(store: ObjectStore): Promise<Closing | undefined> {
  const note = await readNote(store, CLOSED_FILE)
  return note && { ...note, patterns: [note['patterns']].flat().filter((each) => typeof each === 'string') }
}

async function readNote(store: ObjectStore, name: string): Promise<Record<string, unknown> | undefined> {
  const bytes = await store.get(name)
  return bytes && jsonFieldsOf(bytes.toString())
}

function writeNote(store: ObjectStore, name: string, note: Closing | Successor): Promise<void> {
  return store.put(name, Buffer.from(`${JSON.stringify(note)}\n`))
}
