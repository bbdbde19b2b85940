/** A range of API versions, including both ends. */
export type Versions = readonly [first: number, last: number]

export type Primitive =
  | 'bool'
  | 'int8'
  | 'int16'
  | 'uint16'
  | 'int32'
  | 'int64'
  | 'float64'
  | 'uuid'
  | 'string'
  | 'bytes'

/** The type of a message field: a primitive, a struct (a list of fields), or an array (`{ of: elementType }`). */
export type FieldType = Primitive | readonly WireField[] | { readonly of: FieldType }

export type WireField = readonly [
  name: string,
  type: FieldType,
  firstVersion: number,
  lastVersion: number,
  more?: { readonly default?: unknown; readonly nullable?: Versions; readonly tag?: number },
]

/** One of Kafka's APIs, as https://kafka.apache.org/protocol describes it. */
export interface ApiLayout {
  readonly key: number
  readonly versions: Versions
  /** From this version on, lengths are varints, and each struct ends with tagged fields. */
  readonly flexibleFrom: number
  readonly request: readonly WireField[]
  readonly response: readonly WireField[]
}

export function includesVersion([first, last]: Versions, version: number): boolean {
  return first <= version && version <= last
}
