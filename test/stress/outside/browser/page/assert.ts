/** The subset of node:assert/strict that the conformance cases use, for the browser. */
const assert = {
  ok(value: unknown, message?: string): void {
    if (!value) throw new Error(message ?? `${String(value)} is not true`)
  },
  equal(actual: unknown, expected: unknown, message?: string): void {
    if (!Object.is(actual, expected)) throw new Error(message ?? `${show(actual)} is not ${show(expected)}`)
  },
  deepEqual(actual: unknown, expected: unknown, message?: string): void {
    const [left, right] = [show(actual), show(expected)]
    if (left !== right) throw new Error(message ?? `${left} is not ${right}`)
  },
  async rejects(promise: Promise<unknown>, kind: abstract new (...args: never[]) => Error): Promise<void> {
    const outcome = await promise.catch((error: unknown) => error)
    if (!(outcome instanceof kind)) throw new Error(`${show(outcome)} is not a ${kind.name}`)
  },
}

/** A canonical form: keys are sorted, and values that JSON lacks are spelled out. */
function show(value: unknown): string {
  if (value === undefined) return 'undefined'
  if (value instanceof Uint8Array) return `bytes ${value.join(' ')}`
  if (Array.isArray(value)) return `[${value.map(show).join(', ')}]`
  if (typeof value === 'object' && value !== null)
    return `{${Object.entries(value)
      .sort(([left], [right]) => (left < right ? -1 : 1))
      .map(([name, each]) => `${name}: ${show(each)}`)
      .join(', ')}}`
  return JSON.stringify(value)
}

// oxlint-disable-next-line import/no-default-export -- node:assert/strict has one.
export default assert
