/** The size limit of any backup file. A manifest of this size lists a million data files. */
export const FILE_BYTES_MAX = 256 * 1024 * 1024

export interface StoredFile {
  /** Relative to the target, such as `blocks/ID/7.gz`. */
  readonly name: string
  readonly bytes: number
  /** The modification time, by the store's clock. */
  readonly modifiedMs: number
}

/** The files of a target: a folder, or a prefix in S3. Errors: a CommandError that names the target. */
export interface BackupStore {
  /** The folder or S3 URL, as the user wrote it. */
  readonly target: string
  /** Creates or replaces a file. It appears whole or not at all, and is durable when the call returns. */
  put(name: string, bytes: Uint8Array<ArrayBuffer>): Promise<void>
  /** Returns undefined if the file does not exist. Fails for a file larger than `FILE_BYTES_MAX`. */
  get(name: string): Promise<Buffer | undefined>
  /** All files below a folder, at any depth. */
  list(folder: string): Promise<StoredFile[]>
  /** Succeeds even if the file does not exist. */
  remove(name: string): Promise<void>
}
