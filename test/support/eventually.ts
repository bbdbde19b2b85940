/**
 * Retries `check` until it does not throw, and rethrows its last error after `timeoutMs`. Use it instead of a sleep.
 */
export async function eventually<T>(
  check: () => T | Promise<T>,
  options: { readonly timeoutMs?: number } = {},
): Promise<T> {
  const deadline = performance.now() + (options.timeoutMs ?? 5_000)
  for (;;) {
    try {
      return await check()
    } catch (error) {
      if (performance.now() >= deadline) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
}

/** Like `eventually`, for a check that needs its own timeout. */
export function within<T>(timeoutMs: number, check: () => T | Promise<T>): Promise<T> {
  return eventually(check, { timeoutMs })
}
