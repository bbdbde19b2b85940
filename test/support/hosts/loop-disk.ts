import { mkdirSync, realpathSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { invariant } from '../../../src/base/invariant.ts'
import { within } from '../eventually.ts'
import { administer } from './namespaces.ts'

export const FILE_SYSTEMS = ['ext4', 'xfs'] as const
export type FileSystem = (typeof FILE_SYSTEMS)[number]

/** The programs that `enterPrivateNamespaces` must install for a `LoopDisk`. */
export const DISK_PROGRAMS = ['mkfs.ext4', 'mkfs.xfs', 'xfs_io']

const OPTIONS: Record<FileSystem, { readonly format: readonly string[]; readonly mount: string }> = {
  // By default, ext4 hides a missing sync: it writes a file's data when the file is renamed over another.
  ext4: { format: ['-E', 'lazy_journal_init=1', '-N', '8192'], mount: 'loop,noauto_da_alloc' },
  xfs: { format: [], mount: 'loop' },
}
const LOOP_MAJOR = 7
const UNMOUNT_MS_MAX = 20_000

/** A file system in the sparse file `PATH.img`, mounted at `path`, whose power can be cut. */
export class LoopDisk {
  readonly path: string
  readonly #image: string
  readonly #type: FileSystem

  constructor(path: string, type: FileSystem) {
    mkdirSync(path)
    this.path = realpathSync(path)
    this.#image = `${this.path}.img`
    this.#type = type
    administer(['truncate', '--size', '4G', this.#image])
    administer([`mkfs.${type}`, '-q', ...OPTIONS[type].format, this.#image])
    this.#mount()
  }

  /**
   * Drops all that has not been synced. Every call on the disk then fails until `remount`. With `keepsNames`, the file system has just
   * committed its own journal, so new names, renames and removals survive without the data of their files.
   */
  cutPower({ keepsNames }: { readonly keepsNames: boolean }): void {
    this.#checkIsOurs()
    administer(['xfs_io', '-x', '-c', keepsNames ? 'shutdown -f' : 'shutdown', this.path])
  }

  /** Writes the first bytes of a file to the disk, as the kernel may at any time. */
  writeBack(file: string, bytes: number): void {
    administer(['xfs_io', '-c', `sync_range -w -a 0 ${bytes}`, file])
  }

  /** Makes everything on the disk durable. */
  sync(): void {
    administer(['sync', '--file-system', this.path])
  }

  /** Mounts the disk as a machine does when it boots. Its processes must have been killed. */
  async remount(): Promise<void> {
    await this.unmount()
    this.#mount()
  }

  async unmount(): Promise<void> {
    // A child of a killed process can hold its files a little longer.
    await within(UNMOUNT_MS_MAX, () => administer(['umount', this.path]))
  }

  #mount(): void {
    administer(['mount', '-t', this.#type, '-o', OPTIONS[this.#type].mount, this.#image, this.path])
    this.#checkIsOurs()
  }

  /** Throws unless the path is the mount of this image. Otherwise a power cut would shut down the machine's own file system. */
  #checkIsOurs(): void {
    const device = administer(['findmnt', '--noheadings', '--output', 'SOURCE', '--mountpoint', this.path])
    const image = administer(['losetup', '--noheadings', '--output', 'BACK-FILE', device])
    const { dev } = statSync(this.path)
    invariant(
      image === this.#image &&
        ((dev >> 8) & 0xfff) === LOOP_MAJOR &&
        dev !== statSync(dirname(this.path)).dev,
      `${this.path} is not the mount of ${this.#image}.`,
    )
  }
}
