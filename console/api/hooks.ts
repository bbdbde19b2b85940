import { useEffect, useState } from 'preact/hooks'
import { callerId } from './caller.ts'
import { problemIn } from './problem.ts'
import { currentBroker, isVisible } from './connection.ts'
import type { Problem } from './types.ts'

const RETRY_MS = 1_000

interface Outcome<Data> {
  /** The last data that arrived. It stays while later attempts fail for a temporary reason. */
  readonly data?: Data | undefined
  readonly loadedAtMs?: number | undefined
  /** Why the last attempt failed. */
  readonly problem?: Problem | undefined
}

export interface Query<Data> extends Outcome<Data> {
  reload(): void
}

/**
 * Loads data, and again every `everyMs` while the page is visible. `key` names the data: when it changes, the old data
 * is dropped. With an undefined key, nothing is loaded.
 */
export function useQuery<Data>(
  key: string | undefined,
  load: (signal: AbortSignal) => Promise<Data>,
  everyMs?: number,
): Query<Data> {
  const [state, setState] = useState<Outcome<Data> & { key?: string }>({})
  const [reloads, setReloads] = useState(0)
  useEffect(() => {
    if (key === undefined || callerId.value === undefined || !isVisible.value) return undefined
    const abort = new AbortController()
    let timer: number | undefined
    const run = async (): Promise<void> => {
      const outcome = await load(abort.signal).then(
        (data): Outcome<Data> => ({ data, loadedAtMs: Date.now() }),
        (error: unknown): Outcome<Data> => ({ problem: problemIn(error) }),
      )
      if (abort.signal.aborted) return
      const isTemporary = outcome.problem?.retryable === true
      setState((old) => ({ ...(isTemporary && old.key === key ? old : {}), ...outcome, key }))
      const delayMs = isTemporary ? Math.max(RETRY_MS, outcome.problem.retryAfterMs ?? 0) : everyMs
      if (delayMs !== undefined) timer = setTimeout(() => void run(), delayMs)
    }
    void run()
    return () => {
      abort.abort()
      clearTimeout(timer)
    }
  }, [key, everyMs, reloads, callerId.value, currentBroker.value, isVisible.value])
  return { ...(state.key === key ? state : {}), reload: () => setReloads((count) => count + 1) }
}

export interface Action<Result> {
  /** Does nothing while the action is running. */
  run(): void
  readonly isRunning: boolean
  readonly result?: Result
  readonly problem?: Problem
}

/** A change that the user starts. Its outcome stays until the next run. */
export function useAction<Result>(act: () => Promise<Result>): Action<Result> {
  const [state, setState] = useState<Omit<Action<Result>, 'run'>>({ isRunning: false })
  const run = (): void => {
    if (state.isRunning) return
    setState({ isRunning: true })
    act().then(
      (result) => setState({ isRunning: false, result }),
      (error: unknown) => setState({ isRunning: false, problem: problemIn(error) }),
    )
  }
  return { ...state, run }
}
