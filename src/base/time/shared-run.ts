/**
 * Lets concurrent callers share the runs of a task. Each caller gets a run that starts after its call, because the
 * result of a run in progress could be too old for it.
 */
export function sharedRun<Result>(task: () => Promise<Result>): () => Promise<Result> {
  let running: Promise<Result> | undefined
  let next: Promise<Result> | undefined
  const run = (): Promise<Result> => {
    if (running === undefined) return (running = task().finally(() => (running = undefined)))
    next ??= running
      .catch(() => {})
      .then(() => {
        next = undefined
        return run()
      })
    return next
  }
  return run
}
