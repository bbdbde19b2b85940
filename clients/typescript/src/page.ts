/**
 * Calls `listener` whenever a web page may have slept, or its network has changed. Returns the function that stops this.
 * Outside a browser, it never calls the listener.
 */
export function onPageChange(listener: () => void): () => void {
  const page = globalThis as Partial<EventTarget> & { readonly document?: Partial<EventTarget> }
  const events = [
    [page, 'online'],
    [page, 'offline'],
    [page.document, 'visibilitychange'],
  ] as const
  for (const [target, type] of events) target?.addEventListener?.(type, listener)
  return () => {
    for (const [target, type] of events) target?.removeEventListener?.(type, listener)
  }
}
