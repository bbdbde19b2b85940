import assert from 'node:assert/strict'

/** For `assert.throws` and `assert.rejects`: an error of this class with these fields. A RegExp matches a string. */
export function errorOf<E extends Error>(
  type: new (...args: never[]) => E,
  fields: { [Name in keyof E]?: E[Name] | RegExp },
) {
  return (error: unknown): true => {
    assert.ok(error instanceof type, `Expected a ${type.name}, got ${String(error)}`)
    assert.throws(() => {
      throw error
    }, fields)
    return true
  }
}
