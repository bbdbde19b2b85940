type Schema = Readonly<Record<string, unknown>>

/** A schema can refer to itself, and a small one can describe a huge value. */
const PARTS_MAX = 200
const FORMATS = new Map<unknown, string>([
  ['email', 'ada@example.com'],
  ['uri', 'https://example.com/'],
  ['date', '2026-01-31'],
  ['date-time', '2026-01-31T12:00:00Z'],
  ['uuid', '00000000-0000-4000-8000-000000000000'],
])

const firstOf = (list: unknown): unknown => (Array.isArray(list) ? list[0] : undefined)

/** A value in the shape of a JSON Schema, for the user to fill in. It need not meet every rule, such as a pattern. */
export function exampleValue(root: Schema): unknown {
  let partCount = 0
  const valueOf = (part: unknown, outer: readonly unknown[]): unknown => {
    if (++partCount > PARTS_MAX || outer.includes(part)) return undefined
    const inner = (each: unknown) => valueOf(each, [...outer, part])
    const { $ref, type, properties, items, format, minimum, exclusiveMinimum, ...rest } = Object(
      part,
    ) as Schema
    const given = rest['const'] ?? firstOf(rest['examples']) ?? rest['default'] ?? firstOf(rest['enum'])
    if (given !== undefined) return given
    if (typeof $ref === 'string')
      return inner(
        $ref
          .split('/')
          .slice(1)
          .reduce<unknown>((at, name) => (Object(at) as Schema)[name], root),
      )
    if (properties !== undefined)
      return Object.fromEntries(
        Object.entries(properties as Schema).map(([name, each]) => [name, inner(each)]),
      )
    const branch = firstOf(rest['oneOf'] ?? rest['anyOf'] ?? rest['allOf'])
    if (branch !== undefined) return inner(branch)
    switch (firstOf(type) ?? type) {
      case 'object':
        return {}
      case 'array':
        return items ? [inner(items)].filter((item) => item !== undefined) : []
      case 'string':
        return FORMATS.get(format) ?? ''
      case 'number':
      case 'integer':
        return minimum ?? (typeof exclusiveMinimum === 'number' ? exclusiveMinimum + 1 : 0)
      case 'boolean':
        return false
      default:
        return null
    }
  }
  return valueOf(root, []) ?? null
}
