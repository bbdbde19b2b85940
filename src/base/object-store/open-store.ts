import { FolderStore } from './folder-store.ts'
import { S3Store } from './s3-store.ts'
import { StoreError, type ObjectStore } from './store.ts'

/** Opens a folder or an s3:// URL, without any I/O. Throws a `StoreError` of the kind `usage` for anything else. */
export function openObjectStore(target: string): ObjectStore {
  if (target.startsWith('s3://')) return new S3Store(target)
  // An unset variable of a script, or another kind of URL, must not become a local folder.
  if (target !== '' && !/^(\w+:\/|s3:)/i.test(target)) return new FolderStore(target)
  throw new StoreError('usage', `'${target}' is neither a folder nor of the form s3://bucket/prefix.`)
}
