import type { TestContext } from 'node:test'

/** The cleanup hook that a fuzz target needs. `main.ts` supplies its own. */
export type Scope = Pick<TestContext, 'after'>

export interface FuzzRun {
  readonly cases: number
  /** The same seed gives the same cases; a failure's report names the case again. */
  readonly seed: number
  readonly scope: Scope
}

/** A component that takes external input, and the property that must hold for any input. */
export interface FuzzTarget {
  readonly name: string
  /** Number of cases in a short run, chosen so that all targets finish within seconds. */
  readonly boundedCases: number
  /** Rejects with the first case that violates the property. */
  run(options: FuzzRun): Promise<void>
}

/** The test helpers take a `TestContext` but use only its `Scope` part. */
export function asTestContext(scope: Scope): TestContext {
  return scope as TestContext
}
