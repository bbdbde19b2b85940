/**
 * Retries `check` until it does not throw, and rethrows its last error after `timeoutMs`. Use it instead of a sleep.
 */
export async function eventually<T>(
  check: () => T | Promise<T>,
  options: { readonly timeoutMs?: number } = {},
): Promise<T> {
  const startMs = performance.now()
  const deadline = startMs + (options.timeoutMs ?? 5_000)
  for (;;) {
    try {
      return await check()
    } catch (error) {
      if (performance.now() >= deadline) throw error
    }
    // Many checks send a request. During a long wait, they would take the CPU from the brokers that the test waits for.
    const pauseMs = Math.min(250, 5 + (performance.now() - startMs) / 20)
    await new Promise((resolve) => setTimeout(resolve, pauseMs))
  }
}

/** Like `eventually`, for a check that needs its own timeout. */
export function within<T>(timeoutMs: number, check: () => T | Promise<T>): Promise<T> {
  return eventually(check, { timeoutMs })
}
