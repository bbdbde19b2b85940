// Applies the `schema` of a topic, for all protocols and all ways to produce.
import { sh } from '../../../base/codec/shell-word.ts'
import { OrderedMap } from '../../../base/collections.ts'
import { configError, overloaded, SynodError } from '../../../base/errors.ts'
import { topicSettings, type TopicConfig } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import type { RecordDraft } from '../../../services/log/port/record.ts'
import type { Caller } from '../caller.ts'
import type * as Library from '../../../base/json-schema/validator.ts'
import { mismatchText, verdictOn, type Compiled, type Mismatch } from '../../../base/json-schema/mismatch.ts'

type Schema = NonNullable<TopicConfig['schema']>

/** A check lets other callers go first after this many bytes and steps: a few milliseconds. */
const COST_PER_TURN = 256 * 1024
/** The cost of a value besides its bytes and steps, and of a mismatch. */
const VALUE_COST = 64
const MISMATCH_COST = 4_096
/** Compiling a part of a schema takes as long as this many steps. */
const STEPS_PER_PART = 8_192
/** For the rate limit, compiling this many parts counts as a request. */
const PARTS_PER_REQUEST = 10
/** The compiled schemas of a process hold at most this many parts, of about 700 bytes each. */
const CACHED_PARTS_MAX = 100_000
/** The memory of a compiled schema besides its parts, counted in parts. */
const PARTS_PER_SCHEMA = 100
const MISMATCHES_MAX = 100

/** The values of a request, by their position. */
export interface SentValues {
  readonly count: number
  at(position: number): Pick<RecordDraft, 'form' | 'value'>
  /** How the producer knows the record. Undefined if it has sent only one. */
  place(position: number): RecordPlace | undefined
}

export type RecordPlace = { readonly index: number } | { readonly line: number }

/** An element of the `errors` of 'schema-mismatch'. */
export type PlacedMismatch = Mismatch & { readonly index?: number; readonly line?: number }

let loading: Promise<typeof Library> | undefined
/** The least recently used come first. A schema keeps its identity until it is set again. */
const cache = new OrderedMap<Schema, { readonly compiled: Compiled; readonly partCount: number }>()
let cachedPartCount = 0
/** The new schemas that have passed. A request can propose its schema several times, and compiles it once. */
const passed = new WeakSet<Schema>()

/** A broker loads the library only when it first meets a schema. */
export function loadValidator() {
  return (loading ??= import('../../../base/json-schema/validator.ts'))
}

/** Call it before settings are proposed, because replicas store any object as a schema. Errors: 'invalid-config', 'overloaded'. */
export async function checkNewSchema(caller: Caller, { schema }: Partial<TopicConfig>): Promise<void> {
  if (schema === undefined || schema === null || passed.has(schema)) return
  const problem = topicSettings.boundsProblem({ schema })
  if (problem !== undefined) throw configError({ ...problem, detail: 'The schema is too large.' })
  const { compileNewSchema } = await loadValidator()
  const compiled = await inTurn(caller, (pay) => {
    pay(COST_PER_TURN)
    return payForCompiling(caller, compileNewSchema(schema), pay)
  })
  if (compiled.problem !== undefined) throw configError(compiled.problem)
  passed.add(schema)
}

/**
 * Checks values against the schema that the topic must have. Resolves with 'schema-mismatch' if any of them fails, and lists those in
 * its `errors`. Rejects with 'overloaded'.
 */
export async function schemaRefusal(
  caller: Caller,
  topic: Topic,
  values: SentValues,
): Promise<SynodError | undefined> {
  const { compileSchema } = await loadValidator()
  const { meter, options } = caller
  const schema = topic.config.schema!
  const giveUpAtMs = options.timers.nowMs() + options.produceTimeoutMs
  const errors: PlacedMismatch[] = []
  let compiled: Compiled | undefined
  let position = 0
  const checkSome = (pay: (cost: number) => void): void => {
    compiled ??= cached(schema) ?? remember(schema, payForCompiling(caller, compileSchema(schema), pay))
    let [byteCount, stepCount] = [0, 0]
    for (; position < values.count && byteCount + stepCount < COST_PER_TURN; position++) {
      const record = values.at(position)
      const { mismatch, stepCount: steps } = verdictOn(record, compiled)
      byteCount += record.value.length + VALUE_COST
      stepCount += steps + (mismatch === undefined ? 0 : MISMATCH_COST)
      if (mismatch !== undefined && errors.length < MISMATCHES_MAX)
        errors.push({ ...values.place(position), ...mismatch })
    }
    pay(byteCount + stepCount)
    // The caller has paid for the bytes, which covers a step for each.
    meter.pay('produceBytesPerSecond', Math.max(0, stepCount - byteCount))
  }
  for (;;) {
    await inTurn(caller, checkSome)
    if (position === values.count || errors.length === MISMATCHES_MAX) break
    if (options.timers.nowMs() < giveUpAtMs) continue
    if (errors.length > 0) break
    throw overloaded('The broker has not had enough time to check the records against their schema.')
  }
  if (errors.length === 0) return undefined
  caller.ports.statistics.countRefusal(topic)
  return schemaMismatch(topic, errors)
}

/** Runs one job at a time. Its cost is known only afterwards, so a thousand small requests could otherwise block the event loop. */
function inTurn<Result>(
  { service, meter, account }: Caller,
  job: (pay: (cost: number) => void) => Result,
): Promise<Result> {
  return service.queues.schemaChecks.run(meter.holder, async () => {
    await service.unpackTurns.enter(0, account.turn)
    return job((cost) => void service.unpackTurns.enter(cost, account.turn))
  })
}

function payForCompiling<Result extends Pick<Compiled, 'partCount'>>(
  { meter }: Caller,
  compiled: Result,
  pay: (cost: number) => void,
): Result {
  pay((PARTS_PER_SCHEMA + compiled.partCount) * STEPS_PER_PART)
  meter.pay('requestsPerSecond', Math.floor(compiled.partCount / PARTS_PER_REQUEST))
  return compiled
}

function cached(schema: Schema): Compiled | undefined {
  const entry = cache.get(schema)
  if (entry === undefined) return undefined
  cache.delete(schema)
  cache.set(schema, entry)
  return entry.compiled
}

function remember(schema: Schema, compiled: Compiled): Compiled {
  // The size counts too, because an entry keeps a schema in memory that its topic may no longer have.
  const partCount = Math.ceil(PARTS_PER_SCHEMA + compiled.partCount + JSON.stringify(schema).length / 64)
  cache.set(schema, { compiled, partCount })
  for (cachedPartCount += partCount; cachedPartCount > CACHED_PARTS_MAX;) {
    const oldest = cache.oldestKey()!
    cachedPartCount -= cache.get(oldest)!.partCount
    cache.delete(oldest)
  }
  return compiled
}

function schemaMismatch({ name }: Topic, errors: readonly PlacedMismatch[]): SynodError {
  const first = errors[0]!
  const { index, line } = first
  const record = index === undefined ? 'The record' : `The record /records/${index}`
  return new SynodError(
    'schema-mismatch',
    `${line === undefined ? record : `Line ${line}`} does not match the schema of topic '${name}': ${mismatchText(first)}.`,
    {
      hint:
        first.code === 'form'
          ? 'Send the value as JSON: with `Content-Type: application/json`, or as `value` in a batch.'
          : sh`Correct the value, or change the schema. To see it: synod topic show ${name}`,
      facts: line === undefined ? { errors } : { errors, line },
    },
  )
}
