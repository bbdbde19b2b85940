/** Who is woken at once when something happens; more only wait out their time. */
export const WATCHERS_MAX = 10_000

/** Who waits for something to happen, to a group for example, each for a while at most. */
export class Wakeups<Subject> {
  readonly #watchers = new Map<Subject, Set<() => void>>()

  wake(subject: Subject): void {
    const watchers = this.#watchers.get(subject)
    if (watchers === undefined) return
    this.#watchers.delete(subject)
    for (const watcher of watchers) watcher()
  }

  /** Resolves when the subject is woken the next time, or after `waitMs` at the latest. */
  next(
    subject: Subject,
    waitMs: number,
    later: (run: () => void, delayMs: number) => { cancel(): void },
  ): Promise<void> {
    return new Promise((resolve) => {
      const watchers = this.#watchers.get(subject) ?? new Set()
      this.#watchers.set(subject, watchers)
      const done = () => {
        timer.cancel()
        watchers.delete(done)
        if (watchers.size === 0 && this.#watchers.get(subject) === watchers) this.#watchers.delete(subject)
        resolve()
      }
      const timer = later(done, waitMs)
      if (watchers.size < WATCHERS_MAX) watchers.add(done)
    })
  }
}
