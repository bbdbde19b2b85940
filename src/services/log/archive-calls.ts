import { SynodError } from '../../base/errors.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { Node } from '../../replication/node.ts'
import type { Archiver } from './archive/archiver.ts'
import { UNKNOWN_FILES_MAX } from './archive/file-upkeep.ts'
import { fileNameOf, type ArchiveTarget } from './archive/target.ts'
import type { PartitionLog } from './partition-log.ts'
import { READ_TIMEOUT_MS } from './replica-choice.ts'
import {
  archiveFolderOf,
  type ArchiveFile,
  type ArchiveFiles,
  type FilePage,
  type FileQuery,
  type RebuildMode,
  type RebuiltFiles,
  type RepairedFile,
} from './port/archive.ts'
import { Partition } from './replica/partition.ts'

/** A page of verified files ends after this time. The time limit of its call allows for one more file. */
const VERIFY_MS = 5_000
const TRANSFER_TIMEOUT_MS = 120_000

type CallNode = Pick<Node, 'registry' | 'router' | 'clock'>
interface Asked {
  readonly holder: Holder | undefined
}

/** Lists, verifies and repairs the archived files of partitions, by calling their leaders. */
export function archiveFiles(node: CallNode, log: PartitionLog, target: ArchiveTarget): ArchiveFiles {
  const { registry, router } = node
  const files = router.calls.define<FileQuery & Asked, FilePage>({
    name: 'archive-files',
    effect: 'read-only',
    run: (query, { group }) => pageOf(node, registry.leading(group, Partition), query),
  })
  const repair = router.calls.define<{ readonly name: string } & Asked, RepairedFile>({
    name: 'archive-repair',
    effect: 'not-idempotent',
    run: async ({ name, holder }, { group }) =>
      archiverOf(registry.leading(group, Partition)).repairs.repair(name, holder),
  })
  const rebuild = router.calls.define<{ readonly mode: RebuildMode } & Asked, RebuiltFiles>({
    name: 'archive-rebuild',
    effect: ({ mode }) => (mode === 'check' ? 'read-only' : 'not-idempotent'),
    run: async ({ mode, holder }, { group }) =>
      archiverOf(registry.leading(group, Partition)).repairs.rebuild(mode, holder),
  })
  return {
    locationOf: (topic) =>
      target.name && `${target.name.replace(/\/$/, '')}/${target.pathOf(archiveFolderOf(topic))}`,
    files({ topic, partition, holder }, query) {
      const timeoutMs = query.verifies === true ? TRANSFER_TIMEOUT_MS : READ_TIMEOUT_MS
      return log.atLeader(topic, partition, files, { ...query, holder }, timeoutMs, { holder })
    },
    rebuild: ({ topic, partition, holder }, mode) =>
      log.atLeader(topic, partition, rebuild, { mode, holder }, TRANSFER_TIMEOUT_MS, { holder }),
    repair: ({ topic, partition, holder }, name) =>
      log.atLeader(topic, partition, repair, { name, holder }, TRANSFER_TIMEOUT_MS, { holder }),
  }
}

async function pageOf(
  { clock }: CallNode,
  partition: Partition,
  query: FileQuery & Asked,
): Promise<FilePage> {
  await partition.replica.readBarrier()
  const { archivedBlocks, archiver, logStart, replica } = partition
  const localFrom = archiver?.status.localFrom ?? logStart
  const localBytes = replica.logBytes - replica.paxos.logStart.logBytes
  const bounds = { logStart, localFrom, localBytes, archivedBelow: archivedBlocks.archivedBelow(logStart) }
  const upkeep = query.verifies === true ? archiver?.upkeep : undefined
  const first = archivedBlocks.indexAt(query.from)
  const blocks = archivedBlocks.list.slice(first, first + query.limit + 1)
  const files: ArchiveFile[] = []
  const endMs = clock.nowMs() + VERIFY_MS
  for (const block of blocks) {
    if (files.length === query.limit || clock.nowMs() > endMs) return { files, next: block.from, ...bounds }
    const { from, next, recordCount, bytes, firstMs, lastMs } = block
    const fault = upkeep && (await upkeep.verify(block, query.holder))
    files.push({ name: fileNameOf(block), from, next, recordCount, bytes, firstMs, lastMs, fault })
  }
  const unknown = upkeep && (await upkeep.compare(query.holder)).unknown.slice(0, UNKNOWN_FILES_MAX)
  return { files, next: undefined, ...bounds, unknown }
}

function archiverOf({ archiver }: Partition): Archiver {
  if (archiver !== undefined) return archiver
  throw new SynodError('not-found', 'The partition has no files in the archive.')
}
