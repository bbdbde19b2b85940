/** A test, or whatever else runs hooks at its end. */
export interface Scope {
  after(hook: () => unknown): void
}

/**
 * Like `scope.after`, but forgets the hook once it has run. `node:test` keeps every hook until its process ends, and with it the
 * brokers of all earlier tests, which add up to gigabytes.
 */
export function cleanUpAfter(scope: Scope, hook: () => unknown): void {
  const hooks = [hook]
  scope.after(() => hooks.pop()?.())
}
