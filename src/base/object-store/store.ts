/** The size limit of any file. A backup's manifest of this size lists a million data files. */
export const FILE_BYTES_MAX = 256 * 1024 * 1024

export interface StoredFile {
  /** Relative to the target, such as `blocks/ID/7.parquet`. */
  readonly name: string
  readonly bytes: number
  /** The modification time, by the store's clock. */
  readonly modifiedMs: number
}

export interface ByteRange {
  readonly position: number
  readonly bytes: number
}

/**
 * The files of a *target*: a folder, or a prefix in S3. Backups and the archive keep their files there. Each call makes one attempt, ends
 * within its time limit, and rejects with a `StoreError`.
 */
export interface ObjectStore {
  /** The folder or S3 URL, as the user wrote it. */
  readonly target: string
  /**
   * Creates or replaces a file. It appears whole or not at all, and is durable when the call returns. Once `timeoutMs` has passed, this
   * process does nothing more to create it, although a server may still complete a request that it has received.
   */
  put(name: string, bytes: Uint8Array<ArrayBuffer>, timeoutMs?: number): Promise<void>
  /**
   * Returns undefined if the file does not exist. With `range`, it returns those of the bytes that the file has, which may be none. Without,
   * it fails for a file larger than `FILE_BYTES_MAX`.
   */
  get(name: string, range?: ByteRange, timeoutMs?: number): Promise<Buffer | undefined>
  /** All files below a folder, at any depth. */
  list(folder: string): Promise<StoredFile[]>
  /** Also removes what an interrupted `put` has left of the file. It succeeds even if the file does not exist. */
  remove(name: string): Promise<void>
  /** Whether the store keeps the earlier versions of removed files. Undefined if it does not say. */
  keepsVersions(): Promise<boolean | undefined>
}

/** A store is unreachable, or refuses a request. The message names the target, and has no secrets. */
export class StoreError extends Error {
  override readonly name = 'StoreError'
  /** `temporary` may clear by itself. `usage` needs other settings. `refused` needs a change at the store, such as rights or space. */
  readonly kind: 'temporary' | 'usage' | 'refused'
  readonly hint: string | undefined

  constructor(
    kind: StoreError['kind'],
    message: string,
    { hint, cause }: { hint?: string | undefined; cause?: unknown } = {},
  ) {
    super(message, { cause })
    this.kind = kind
    this.hint = hint
  }
}
