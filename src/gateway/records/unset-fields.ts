import { z } from '@hono/zod-openapi'

/**
 * Removes each `null` that stands for an optional field that is not set, as many serializers write it. Keeps `null`
 * where the schema takes it as a value, and in unknown or required fields, which validation then reports.
 */
export function withoutUnsetFields(schema: unknown, value: unknown): unknown {
  if (schema instanceof z.ZodOptional) return withoutUnsetFields(schema.unwrap(), value)
  if (schema instanceof z.ZodArray && schema.element instanceof z.ZodObject && Array.isArray(value))
    return value.map((item) => withoutUnsetFields(schema.element, item))
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value)
  if (!isObject || !(schema instanceof z.ZodObject)) return value
  const shape: Readonly<Record<string, unknown>> = schema.shape
  const fields = Object.entries(value).flatMap(([name, given]) => {
    const field = shape[name]
    const isUnset = given === null && field instanceof z.ZodOptional && !field.safeParse(null).success
    return isUnset ? [] : [[name, withoutUnsetFields(field, given)] as const]
  })
  return Object.fromEntries(fields)
}
