import type { MemoryKeyValue } from '../../support/memory/key-value.ts'
import type { WriteOperation } from '../../../src/replication/storage/key-value.ts'
import type { IgnoredRules } from './judge.ts'

/** A deliberate bug that a simulator must detect. Mutants patch production code from outside. */
export interface SharedMutant {
  readonly name: string
  readonly about: string
  /** Patches production code for one run. Returns a function that removes the patch. */
  readonly install?: () => () => void
  /** The disk acknowledges syncs of the journal without performing them. */
  readonly isDiskLying?: boolean
  readonly altersJournal?: (operations: readonly WriteOperation[]) => readonly WriteOperation[]
  /** Changes the index before a restart reads it. */
  readonly tampersIndex?: (index: MemoryKeyValue) => Promise<void>
  /** Rules to disable, so that a later consequence of the bug must be detected instead. */
  readonly ignored?: IgnoredRules
}

export const NO_MUTANT: SharedMutant = { name: 'none', about: 'The unmodified code.' }

/** Replaces a method. Returns a function that restores it. */
export function replaced<Owner extends object, Name extends keyof Owner>(
  prototype: Owner,
  name: Name,
  make: (original: Owner[Name]) => Owner[Name],
): () => void {
  const original = prototype[name]
  prototype[name] = make(original)
  return () => {
    prototype[name] = original
  }
}
