import type { MemoryKeyValue } from '../../support/memory/key-value.ts'
import type { WriteOperation } from '../../../src/replication/storage/key-value.ts'
import type { IgnoredRules } from './judge.ts'

/** A deliberate bug that a simulator must detect. Mutants patch production code from outside. */
export interface SharedMutant {
  readonly name: string
  readonly about: string
  /** The search starts at this seed, which has caught the mutant before. Default: 1. */
  readonly firstSeed?: number
  /** Patches production code for one run. Returns a function that removes the patch. */
  readonly install?: () => () => void
  /** The disk acknowledges syncs of the journal without performing them. */
  readonly isDiskLying?: boolean
  /** LevelDB reads a damaged log of the journal without Synod's verification. */
  readonly trustsLevelDb?: boolean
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

/** Builds the `install` of a mutant that wraps one method. `original` is bound to the instance. */
export function wrapping<Owner extends object, Name extends keyof Owner>(
  { prototype }: { readonly prototype: Owner },
  name: Name,
  wrap: (original: Owner[Name], self: Owner) => Owner[Name],
): () => () => void {
  type Method = (...given: unknown[]) => unknown
  return () =>
    replaced(
      prototype,
      name,
      (original) =>
        function (this: Owner, ...given: unknown[]) {
          return (wrap((original as Method).bind(this) as Owner[Name], this) as Method)(...given)
        } as Owner[Name],
    )
}

/** Builds the `install` of a mutant that changes a getter's number. */
export function replacingGetter<Owner extends object>(
  { prototype }: { prototype: Owner },
  name: keyof Owner,
  get: (self: Owner, value: number) => number,
) {
  return () => {
    const original = Object.getOwnPropertyDescriptor(prototype, name)!
    Object.defineProperty(prototype, name, {
      ...original,
      get(this: Owner) {
        return get(this, original.get!.call(this) as number)
      },
    })
    return () => void Object.defineProperty(prototype, name, original)
  }
}

export function together(...installs: (() => () => void)[]): () => () => void {
  return () => {
    const removals = installs.map((install) => install())
    return () => removals.reverse().forEach((remove) => remove())
  }
}
