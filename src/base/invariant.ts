/** Thrown on an internal inconsistency. The broker then stops, because a wrong replica is worse than a dead one. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError'
}

/**
 * Asserts a condition. `rule` is a constant sentence that says what must hold, and `found` is the offending value. They
 * are separate so that no string is built while the condition holds.
 */
export function invariant(condition: unknown, rule: string, found?: string | number): asserts condition {
  if (!condition) throw new InvariantError(found === undefined ? rule : `${rule} Found: ${found}.`)
}

/** For the default branch of an exhaustive switch. */
export function unreachable(value: never): never {
  throw new InvariantError(`Unexpected value ${JSON.stringify(value)}.`)
}
