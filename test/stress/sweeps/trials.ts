import { cpSync, rmSync } from 'node:fs'
import { messageOf } from '../../../src/base/errors.ts'
import type { LoopDisk } from '../../support/hosts/loop-disk.ts'

/** Chooses which trials of a sweep run, and prints a line for each. */
export class Trials {
  count = 0
  readonly wrongs: string[] = []
  /** One of this many trials runs. */
  readonly every: number
  readonly #only: RegExp

  constructor(every: number, only: RegExp) {
    this.every = every
    this.#only = only
  }

  includes(name: string): boolean {
    return this.#only.test(name)
  }

  /** `check` returns what happened, or rejects if a guarantee is broken. */
  async judge(name: string, check: () => Promise<string>): Promise<void> {
    this.count++
    try {
      console.log(`${name}: ${await check()}`)
    } catch (error) {
      this.wrongs.push(`${name}: ${messageOf(error)}`)
      console.log(`WRONG: ${this.wrongs.at(-1)}`)
    }
  }
}

/** Durably replaces a folder on the disk with a snapshot, or without one removes it. */
export function restoreFolder(disk: LoopDisk, folder: string, snapshot: string | undefined): void {
  rmSync(folder, { recursive: true, force: true })
  if (snapshot !== undefined) cpSync(snapshot, folder, { recursive: true })
  disk.sync()
}
