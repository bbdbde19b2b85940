import type { ByteRange, ObjectStore, StoredFile } from '../../../src/base/object-store/store.ts'

/** A target in memory, without I/O or timers. It copies all bytes, so a test can change `files` to damage one. */
export class MemoryObjectStore implements ObjectStore {
  readonly target = 'memory'
  readonly files = new Map<string, { bytes: Buffer; modifiedMs: number }>()
  readonly #nowMs: () => number

  constructor(nowMs = Date.now) {
    this.#nowMs = nowMs
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    this.files.set(name, { bytes: Buffer.from(bytes), modifiedMs: this.#nowMs() })
  }

  async get(name: string, range?: ByteRange): Promise<Buffer | undefined> {
    const file = this.files.get(name)
    return file && Buffer.from(file.bytes.subarray(range?.position, range && range.position + range.bytes))
  }

  async list(folder: string): Promise<StoredFile[]> {
    return [...this.files]
      .filter(([name]) => folder === '' || name.startsWith(`${folder}/`))
      .map(([name, { bytes, modifiedMs }]) => ({ name, bytes: bytes.length, modifiedMs }))
  }

  async remove(name: string): Promise<void> {
    this.files.delete(name)
  }

  async keepsVersions(): Promise<boolean> {
    return false
  }
}
