// Types and validators for the values of records.
import type { GroupRecord } from './groups/lease.ts'
import type { RecordBatch, RecordInput, SynodRecord } from './records.ts'

/** A validator of zod, Valibot, ArkType or any other library that implements https://standardschema.dev. */
export interface Validator<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

type Validated<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly Issue[] }

export interface Issue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** A record whose `value` has a type. If the topic has tombstones, that type must include `undefined`. */
export type Typed<Base, Value> = unknown extends Value
  ? Base
  : Omit<Base, 'value'> & { readonly value: Value }

/** A page or a batch of such records. */
export type AllTyped<Base, Value> = unknown extends Value
  ? Base
  : Omit<Base, 'records'> & { readonly records: readonly Typed<SynodRecord, Value>[] }

export interface ValidatedInput<Value> {
  /** Checks each `value` before anything is sent. The call rejects with InvalidValue, or sends the values as they were given. */
  readonly schema?: Validator<Value, unknown> | undefined
}

export interface ValidatedOutput<Value> {
  /** Checks each `value`, and replaces it with its result. It gets `undefined` for a tombstone. A text or bytes always fail. */
  readonly schema?: Validator<unknown, Value> | undefined
}

export interface ValidatedRead<Value> extends ValidatedOutput<Value> {
  /** Receives the error for each record that fails `schema`, which is then skipped. Without it, the read ends with that error. */
  readonly onInvalid?: ((error: InvalidValue) => unknown) | undefined
}

/** The value of a record has failed the option `schema`. */
export class InvalidValue extends Error {
  override readonly name = 'InvalidValue'
  readonly record: SynodRecord | RecordInput
  readonly issues: readonly Issue[]

  constructor(record: SynodRecord | RecordInput, subject: string, issues: readonly Issue[]) {
    const { message = 'invalid', path = [] } = issues[0] ?? {}
    const pointer = path.map((each) => `/${String(typeof each === 'object' ? each.key : each)}`).join('')
    super(`${subject} does not match the schema${pointer && ` at ${pointer}`}: ${message}`)
    this.record = record
    this.issues = issues
  }
}

async function validate(record: SynodRecord | RecordInput, schema: Validator): Promise<Validated<unknown>> {
  if ((record.text ?? record.base64) !== undefined) return { issues: [{ message: 'The value is not JSON' }] }
  return schema['~standard'].validate(record.value)
}

/** Tombstones pass, as at a broker. */
export async function checkInputs(records: readonly RecordInput[], schema: Validator): Promise<void> {
  for (const [index, record] of records.entries()) {
    if (record.value === undefined && (record.text ?? record.base64) === undefined) continue
    const { issues } = await validate(record, schema)
    if (issues !== undefined) throw new InvalidValue(record, `Record ${index} of the call`, issues)
  }
}

/** Replaces the value in place, because the library knows the record of a group by its identity. */
export async function errorOf(record: SynodRecord, schema: Validator): Promise<InvalidValue | undefined> {
  const result = await validate(record, schema)
  if (result.issues !== undefined)
    return new InvalidValue(
      record,
      `Record ${record.topic}/${record.partition}@${record.offset}`,
      result.issues,
    )
  Object.assign(record, { value: result.value })
  return undefined
}

async function isKept(record: SynodRecord, { schema, onInvalid }: ValidatedRead<unknown>): Promise<boolean> {
  const error = await errorOf(record, schema!)
  if (error === undefined) return true
  if (onInvalid === undefined) throw error
  await onInvalid(error)
  return false
}

type Each<Item> = AsyncGenerator<Item, void, void>

export function validRecords(records: Each<SynodRecord>, options: ValidatedRead<unknown>): Each<SynodRecord> {
  if (options.schema === undefined) return records
  return mapped(records, async (record) => ((await isKept(record, options)) ? record : undefined))
}

export async function validPage<Page extends Pick<RecordBatch, 'records'>>(
  page: Page,
  options: ValidatedRead<unknown>,
): Promise<Page> {
  if (options.schema === undefined) return page
  const records: SynodRecord[] = []
  for (const record of page.records) if (await isKept(record, options)) records.push(record)
  return { ...page, records }
}

export function validBatches(batches: Each<RecordBatch>, options: ValidatedRead<unknown>): Each<RecordBatch> {
  if (options.schema === undefined) return batches
  return mapped(batches, async (batch) => {
    const { records } = await validPage(batch, options)
    const kept = new Set(records)
    const rawValues = batch.rawValues.filter((_, index) => kept.has(batch.records[index]!))
    return records.length === 0 ? undefined : { ...batch, records, rawValues }
  })
}

/** Fails the invalid records of a job, as its handler would, and returns those that the application may get. */
export async function validJob(
  records: readonly GroupRecord[],
  schema: Validator,
  warn: (message: string) => void,
): Promise<readonly GroupRecord[]> {
  const valid: GroupRecord[] = []
  for (const record of records) {
    const error = await errorOf(record, schema)
    if (error === undefined) {
      valid.push(record)
      continue
    }
    warn(`${error.message}. It counts as failed.`)
    record.fail(error)
    // In ordered mode, a failure ends the rest of the batch.
    if (record.fence !== undefined) break
  }
  return valid
}

/** Leaves out the items for which `convert` gives undefined. */
export async function* mapped<Item>(
  items: Each<Item>,
  convert: (item: Item) => Promise<Item | undefined>,
): Each<Item> {
  for await (const item of items) {
    const converted = await convert(item)
    if (converted !== undefined) yield converted
  }
}
