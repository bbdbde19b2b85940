import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, rmSync, statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { invariant } from '../../../src/base/invariant.ts'
import { Host } from '../../support/hosts/host.ts'
import { DISK_PROGRAMS, LoopDisk, type FileSystem } from '../../support/hosts/loop-disk.ts'
import { administer } from '../../support/hosts/namespaces.ts'
import type { Random } from '../../support/random.ts'
import { replaceFile } from '../../support/tls/certificates.ts'
import type { LinkFault } from './network/link.ts'

/** The programs that `enterPrivateNamespaces` must install for machines and the disk shim. */
export const MACHINE_PROGRAMS = [...DISK_PROGRAMS, 'faketime', 'cc']

/** A full disk keeps this much room, which is less than a broker's reserve. A write that fails is another fault. */
const FULL_FREE_BYTES = 256 * 1024 * 1024
const TORN_BYTES_MAX = 16 * 1024

/** The host, the disk and the clock of one broker. It needs the private namespaces. */
export class Machine {
  readonly host: Host
  readonly disk: LoopDisk
  readonly dataFolder: string
  /** The environment variables that give a process this machine's clock. */
  readonly environment: Readonly<Record<string, string>>
  readonly #clockFile: string

  /** Creates the machines of brokers 1 to `count`, which take turns with the file systems. */
  static createAll(folder: string, count: number, types: readonly FileSystem[]): Promise<Machine[]> {
    return Promise.all(
      Array.from({ length: count }, async (_, index) => {
        const disk = new LoopDisk(join(folder, `disk-${index + 1}`), types[index % types.length]!)
        return new Machine(await Host.create(index + 1), disk)
      }),
    )
  }

  private constructor(host: Host, disk: LoopDisk) {
    this.host = host
    this.disk = disk
    this.dataFolder = join(disk.path, 'data')
    this.#clockFile = `${disk.path}.clock`
    this.#setClock(0)
    // Linux has no namespace for the wall clock, so libfaketime shifts it.
    this.environment = {
      LD_PRELOAD: execFileSync('faketime', ['-m', 'now', 'printenv', 'LD_PRELOAD'], {
        encoding: 'utf8',
      }).trim(),
      FAKETIME_TIMESTAMP_FILE: this.#clockFile,
      FAKETIME_CACHE_DURATION: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
      FAKETIME_FORCE_MONOTONIC_FIX: '0',
      NO_FAKE_STAT: '1',
    }
  }

  /** Makes the clock jump within two seconds. Returns a function that sets it right. */
  shiftClock(seconds: number): () => void {
    this.#setClock(seconds)
    return () => this.#setClock(0)
  }

  /** Returns a function that frees the space again. */
  fillDisk(): () => void {
    const filler = join(this.disk.path, 'filler')
    const { bavail, bsize } = statfsSync(this.disk.path)
    administer(['fallocate', '--length', String(bavail * bsize - FULL_FREE_BYTES), filler])
    return () => {
      rmSync(filler)
      // Otherwise a power cut could bring the file back.
      this.disk.sync()
    }
  }

  /** Applies a fault to the packets from another machine. Returns a function that ends it. */
  disturbFrom({ host }: Machine, { isCut, bytesPerSecond }: LinkFault): () => void {
    if (isCut === true) return this.host.dropFrom(host.address)
    invariant(bytesPerSecond !== undefined, 'Only the proxies can delay a link.')
    return this.host.throttleFrom(host.address, bytesPerSecond)
  }

  /** The broker must be paused or down. The kernel may have written a part of each unsynced log by itself, which then ends in a torn write. */
  cutPower(random: Random): void {
    const keepsNames = random.chance(0.5)
    if (keepsNames && existsSync(this.dataFolder))
      for (const name of readdirSync(this.dataFolder, { recursive: true, encoding: 'utf8' })) {
        if (!name.endsWith('.log') || random.chance(0.5)) continue
        const path = join(this.dataFolder, name)
        const bytes = (statSync(path, { throwIfNoEntry: false })?.size ?? 0) - random.integer(TORN_BYTES_MAX)
        if (bytes > 0) this.disk.writeBack(path, bytes)
      }
    this.disk.cutPower({ keepsNames })
  }

  #setClock(seconds: number): void {
    replaceFile(this.#clockFile, `${seconds < 0 ? '' : '+'}${seconds}\n`)
  }
}
