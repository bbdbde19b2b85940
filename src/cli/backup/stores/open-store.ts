import type { RetryPolicy } from '../../client/retry.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { FolderStore } from './folder-store.ts'
import { S3Store } from './s3-store.ts'
import type { BackupStore } from './store.ts'

/** Opens a backup target, which is a folder or an s3:// URL. Anything else fails with exit code `usage`. */
export function storeAt(target: string, retry: RetryPolicy): BackupStore {
  if (target.startsWith('s3://')) return new S3Store(target, retry)
  // An unset variable of a script, or another kind of URL, must not become a local folder.
  if (target !== '' && !/^(\w+:\/|s3:)/i.test(target)) return new FolderStore(target)
  throw new CommandError(EXIT.usage, `'${target}' is neither a folder nor of the form s3://bucket/prefix.`)
}
