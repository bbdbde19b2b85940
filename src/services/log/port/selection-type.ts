// The console imports this through the settings of groups, so it must not depend on a Node module.

/**
 * Which records a reader wants. It is plain JSON, so it can travel between brokers and be stored. A record matches if its key is
 * one of the keys or has one of the prefixes, and the filter holds. **Without any key or prefix, every record passes that first
 * test**, so code that narrows a selection must handle an empty result itself.
 */
export interface Selection {
  readonly keys?: readonly string[] | undefined
  /** Keys that are not UTF-8. */
  readonly keysBase64?: readonly string[] | undefined
  readonly keyPrefixes?: readonly string[] | undefined
  readonly filter?: string | undefined
}
