import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const SOURCE = fileURLToPath(new URL('../../../../../test/stress/chaos/disk/disk-shim.c', import.meta.url))

/** Compiles the shim into `folder`. Returns the library's path, or the reason why it is unavailable. */
export function buildDiskShim(folder: string): { readonly library: string } | { readonly missing: string } {
  if (process.platform !== 'linux') return { missing: 'Disk faults require Linux.' }
  const library = join(folder, 'disk-shim.so')
  try {
    execFileSync('cc', ['-shared', '-fPIC', '-O1', '-o', library, SOURCE, '-ldl'], { stdio: 'pipe' })
    return { library }
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT'
    return {
      missing: isMissing
        ? 'There is no C compiler to build the disk shim with (Debian: apt-get install gcc libc6-dev).'
        : `The disk shim cannot be built: ${String(error)}`,
    }
  }
}

export type DiskMode =
  | { readonly kind: 'sound' | 'error' | 'hang' }
  | { readonly kind: 'delay'; readonly delayMs: number }
  /** Kills the process after this many further syncs, renames and removals. */
  | { readonly kind: 'die'; readonly stepCount: number }

/** One broker's disk, as presented by the shim. */
export class ShimmedDisk {
  readonly #library: string
  readonly #folder: string

  /** `folder` holds the shim's control file and its log of steps. */
  constructor(library: string, folder: string) {
    this.#library = library
    this.#folder = folder
    mkdirSync(folder, { recursive: true })
    this.behave({ kind: 'sound' })
  }

  /** The environment variables that make a process use this disk. */
  get environment(): Readonly<Record<string, string>> {
    return { LD_PRELOAD: this.#library, DISK_SHIM_FOLDER: this.#folder }
  }

  behave(mode: DiskMode): void {
    const draft = join(this.#folder, 'mode.new')
    if (mode.kind === 'die') writeFileSync(join(this.#folder, 'steps'), '')
    const amount = mode.kind === 'delay' ? mode.delayMs : mode.kind === 'die' ? mode.stepCount : 0
    writeFileSync(draft, `${mode.kind} ${amount}`)
    // Replace the file atomically, so that the shim never reads half of it.
    renameSync(draft, join(this.#folder, 'mode'))
  }

  /** The steps that were taken in the mode `die`, such as `rename PATH`. */
  get steps(): readonly string[] {
    return readFileSync(join(this.#folder, 'steps'), 'utf8').match(/\S.*\S/g) ?? []
  }
}
