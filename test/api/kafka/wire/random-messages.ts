import { LAYOUTS } from '../../../../src/api/kafka/wire/generated/layouts.ts'
import { includesVersion, type FieldType, type Primitive } from '../../../../src/api/kafka/wire/layout.ts'
import type { ApiName, Side } from '../../../../src/api/kafka/wire/messages.ts'
import type { Random } from '../../../support/random.ts'

export interface MessageKind {
  readonly name: ApiName
  readonly side: Side
  readonly version: number
}

/** Every version of every request and response. */
export function* messageKinds(): Generator<MessageKind> {
  for (const [name, { versions }] of Object.entries(LAYOUTS))
    for (let version = versions[0]; version <= versions[1]; version++)
      for (const side of ['request', 'response'] as const) yield { name: name as ApiName, side, version }
}

/** A message with a random value in each field that its version has. No number is a field's default. */
export function randomMessage(random: Random, { name, side, version }: MessageKind): object {
  const between = (first: number, last: number) => first + random.integer(last - first)
  const bytes = (length: number) => Buffer.from(Array.from({ length }, () => between(0, 256)))
  const primitives: Record<Primitive, () => unknown> = {
    bool: () => random.next() < 0.5,
    int8: () => between(2, 99),
    int16: () => between(2, 999),
    uint16: () => between(2, 60_000),
    int32: () => between(-(2 ** 31), 2 ** 31),
    int64: () => between(-(2 ** 46), 2 ** 46),
    float64: () => random.next(),
    uuid: () => bytes(16).toString('hex'),
    string: () => 'é'.repeat(between(1, 90)),
    bytes: () => bytes(between(1, 1_500)),
  }
  const valueOf = (type: FieldType): unknown => {
    if (typeof type === 'string') return primitives[type]()
    if ('of' in type) return Array.from({ length: between(1, 3) }, () => valueOf(type.of))
    const present = type.filter(([, , first, last]) => includesVersion([first, last], version))
    return Object.fromEntries(
      present.map(([field, inner, , , more]) => {
        const isNull = includesVersion(more?.nullable ?? [0, -1], version) && random.next() < 0.25
        return [field, isNull ? null : valueOf(inner)]
      }),
    )
  }
  return valueOf(LAYOUTS[name][side]) as object
}
