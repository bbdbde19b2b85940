import { sideBySide } from '../process/side-by-side.ts'
import { blocksOf, DamagedBackupError, readBlock, readManifest, totalOf, type Block } from './format.ts'
import { BLOCKS_AT_ONCE, type BackupJob } from './job.ts'

export interface BackupVerdict {
  readonly id: string
  readonly blockCount: number
  readonly bytes: number
  /** Empty if the backup is intact. Without a topic, the damage is in the manifest. */
  readonly damage: readonly { readonly topic?: string; readonly problem: string }[]
}

/** Reads every file of these backups. A block that they share is read once. */
export async function verifyBackups(
  { store, reporter }: Omit<BackupJob, 'cluster'>,
  ids: readonly string[],
): Promise<BackupVerdict[]> {
  const verdicts: BackupVerdict[] = []
  const problems = new Map<string, string | undefined>()
  const check = async (block: Block): Promise<void> => {
    problems.set(block.file, await readBlock(store, block).then(() => undefined, problemOf))
    reporter.advance(block.bytes, block.count)
  }
  for (const id of ids) {
    const manifest = await readManifest(store, id).catch(problemOf)
    if (typeof manifest === 'string')
      verdicts.push({ id, blockCount: 0, bytes: 0, damage: [{ problem: manifest }] })
    if (typeof manifest !== 'object') continue
    const blocks = manifest.topics.flatMap(blocksOf)
    const unread = blocks.filter(({ file }) => !problems.has(file))
    reporter.begin(totalOf(unread, 'bytes'))
    await sideBySide(unread, BLOCKS_AT_ONCE, check)
    const damage = manifest.topics.flatMap((topic) =>
      blocksOf(topic)
        .flatMap(({ file }) => problems.get(file) ?? [])
        .map((problem) => ({ topic: topic.name, problem })),
    )
    verdicts.push({ id, blockCount: blocks.length, bytes: totalOf(blocks, 'bytes'), damage })
  }
  return verdicts
}

function problemOf(error: unknown): string {
  if (error instanceof DamagedBackupError) return error.message
  throw error
}
