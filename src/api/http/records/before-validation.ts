import { z } from '@hono/zod-openapi'

/** Bounds a validation report: only this many items of a list get all their errors listed, and this many unknown fields per object. */
const REPORTED_MAX = 10

type Entry = readonly [name: string, value: unknown]

/**
 * Prepares a client's JSON for validation, without making an invalid value valid. It removes `null` from optional, non-nullable fields,
 * because many serializers write it for "not set"; validation still reports `null` in unknown or required fields. It also drops the items
 * after the first few errors, because zod describes every error, which costs far more than accepting a value.
 */
export function beforeValidation(schema: unknown, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodNullable || schema instanceof z.ZodDefault)
    return beforeValidation(schema.unwrap(), value)
  if (Array.isArray(value))
    return schema instanceof z.ZodArray
      ? untilFault(
          value,
          (item) => beforeValidation(schema.element, item),
          (item) => z.validate(schema.element, item),
        )
      : value
  if (schema instanceof z.ZodObject) return Object.fromEntries(fieldsOf(schema, value))
  if (!(schema instanceof z.ZodRecord)) return value
  return Object.fromEntries(
    untilFault(
      Object.entries(value) as Entry[],
      ([name, item]): Entry => [name, beforeValidation(schema.valueType, item)],
      ([name, item]) => z.validate(schema.keyType, name) && z.validate(schema.valueType, item),
    ),
  )
}

function fieldsOf(schema: z.ZodObject, value: object): Entry[] {
  const shape: Readonly<Record<string, unknown>> = schema.shape
  const isStrict = schema.def.catchall instanceof z.ZodNever
  const fields: Entry[] = []
  let unknownCount = 0
  for (const name of Object.keys(value)) {
    const field = Object.hasOwn(shape, name) ? shape[name] : undefined
    if (field === undefined && isStrict && ++unknownCount > REPORTED_MAX) continue
    const given = (value as Readonly<Record<string, unknown>>)[name]
    const isUnset = given === null && field instanceof z.ZodOptional && !z.validate(field, null)
    if (!isUnset) fields.push([name, beforeValidation(field, given)])
  }
  return fields
}

function untilFault<Item>(
  items: readonly Item[],
  prepare: (item: Item) => Item,
  isValid: (item: Item) => boolean,
): Item[] {
  if (items.length <= REPORTED_MAX) return items.map(prepare)
  const kept: Item[] = []
  let hasFault = false
  for (const item of items) {
    const prepared = prepare(item)
    hasFault ||= !isValid(prepared)
    if (kept.push(prepared) >= REPORTED_MAX && hasFault) break
  }
  return kept
}
