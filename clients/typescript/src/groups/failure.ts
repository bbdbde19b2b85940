import type { Failure } from '../frames.ts'

/** A handler throws this to park its record at once, because another attempt cannot succeed. */
export class PermanentFailure extends Error {
  override readonly name = 'PermanentFailure'
}

const DELAY_MS_MAX = 12 * 60 * 60 * 1_000
const REASON_BYTES_MAX = 200
/** The most errors that a failure reason lists, counting the thrown error, its causes and its aggregated errors. */
const PARTS_MAX = 4
const SEPARATOR = ' <- '
const FILE_BYTES_MAX = 40
/** Matches the file's name and the line in a stack frame of V8, Firefox or Safari. */
const FRAME = /^(?:\s+at |[^\s@]*@).*[/\\]([^/\\()?]+)(?:\?[^:]*)?:(\d+):\d+\)?$/

const FAIL_OPTIONS = new Set(['reason', 'delayMs', 'park'])

/** Parses the argument of `record.fail`. A `catch` block can pass anything, so a value other than `FailOptions` is the reason. */
export function failureOf(given: unknown): Failure {
  if (given === undefined) return {}
  const isPlain = typeof given === 'object' && given?.constructor === Object
  const options: Record<string, unknown> = isPlain ? { ...given } : { reason: given }
  const others = Object.entries(options).filter(([name]) => !FAIL_OPTIONS.has(name))
  const { delayMs, reason, park } = options
  const cause = others.length > 0 ? given : reason
  return {
    delayMs: delayMs as number | undefined,
    reason: cause === undefined || typeof cause === 'string' ? cause : reasonFor(cause),
    park: park === undefined ? reason instanceof PermanentFailure : park === true,
  }
}

/** Clamps the delay and the reason to the broker's limits, because a rejected ack would end the subscription. */
export function failureWithinBounds({ delayMs, reason, park }: Failure): Failure {
  return {
    delayMs: park === true ? undefined : delayWithinBounds(delayMs),
    reason: reason === undefined ? undefined : cut(reason, REASON_BYTES_MAX),
    park: park === true ? true : undefined,
  }
}

export function delayWithinBounds(delayMs: number | undefined): number | undefined {
  return delayMs === undefined ? undefined : Math.min(Math.max(Math.ceil(delayMs) || 0, 0), DELAY_MS_MAX)
}

/** Describes whatever was thrown, such as `TypeError: fetch failed <- Error: connect ECONNREFUSED (at mail.js:12)`. Never throws. */
export function reasonFor(thrown: unknown): string {
  try {
    const parts = chainOf(thrown).map((each) => describe(each).replace(/\s+/g, ' ').trim())
    const place = parts[0]!.includes(': at ') ? '' : placeOf(thrown)
    // Share the length limit among the parts, so that a long outer message cannot push out the innermost cause, which says most.
    let leftBytes =
      REASON_BYTES_MAX - new TextEncoder().encode(place).length - SEPARATOR.length * (parts.length - 1)
    const shortestFirst = [...parts.entries()].sort(([, left], [, right]) => left.length - right.length)
    for (const [rank, [index, part]] of shortestFirst.entries()) {
      parts[index] = cut(part, Math.floor(leftBytes / (parts.length - rank)))
      leftBytes -= new TextEncoder().encode(parts[index]).length
    }
    return parts.join(SEPARATOR) + place
  } catch {
    return `The handler threw a value of type ${typeof thrown} that cannot be printed.`
  }
}

/** The first stack frame in the application's own code, in the form that brokers ignore when they count errors. Empty if there is none. */
function placeOf(thrown: unknown): string {
  const { stack } = Object(thrown) as { stack?: unknown }
  for (const frame of typeof stack === 'string' ? stack.split('\n') : []) {
    const [, file, line] = FRAME.exec(frame) ?? []
    if (file !== undefined && !/node:|node_modules/.test(frame))
      return ` (at ${cut(file, FILE_BYTES_MAX)}:${line})`
  }
  return ''
}

function chainOf(thrown: unknown): unknown[] {
  const chain = new Set([thrown])
  for (const each of chain) {
    const { cause, errors } = Object(each) as { cause?: unknown; errors?: unknown }
    for (const inner of [...(Array.isArray(errors) ? (errors as unknown[]).slice(0, 2) : []), cause])
      if (inner !== undefined && inner !== null && chain.size < 100) chain.add(inner)
  }
  const all = [...chain]
  return all.length <= PARTS_MAX ? all : [...all.slice(0, PARTS_MAX - 1), all.at(-1)]
}

function describe(value: unknown): string {
  if (typeof value === 'string' && value.trim() !== '') return value
  if (typeof value !== 'object' || value === null)
    return `The handler threw ${typeof value === 'string' ? 'an empty text' : String(value)}`
  const { name, message, code, stack } = value as Record<string, unknown>
  if (typeof message !== 'string' || typeof stack !== 'string') return fieldsOf(value)
  const type = name === 'Error' ? value.constructor.name || name : String(name)
  const hasCode = typeof code === 'string' && !message.includes(code)
  // An error with neither message nor code is identified by its top stack frame.
  const text = message || (hasCode ? '' : (/^\s*(at .*)/m.exec(stack)?.[1] ?? ''))
  return `${type}${hasCode ? ` ${code}` : ''}${text === '' ? '' : `: ${text}`}`
}

/** Formats an object as JSON, tolerating cycles and bigints. */
function fieldsOf(value: object): string {
  const seen = new Set<unknown>()
  const json = JSON.stringify(value, (_, each: unknown) => {
    if (typeof each !== 'object' || each === null) return typeof each === 'bigint' ? String(each) : each
    return seen.has(each) ? undefined : (seen.add(each), each)
  })
  const type = (value.constructor as { name: string } | undefined)?.name ?? 'Object'
  return type === 'Object' ? json : `${type} ${json}`
}

function cut(text: string, bytesMax: number): string {
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytesMax)).read)
}
