import type { ErrorCode } from '../../src/base/errors.ts'

/** The part of a JSON Schema that the API's document uses. */
export interface Schema {
  readonly $ref?: string
  readonly type?: string | readonly string[]
  readonly format?: string
  readonly description?: string
  readonly enum?: readonly unknown[]
  readonly const?: unknown
  readonly default?: unknown
  readonly example?: unknown
  readonly pattern?: string
  readonly minimum?: number
  readonly maximum?: number
  readonly maxLength?: number
  readonly maxItems?: number
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly additionalProperties?: boolean | Schema
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly allOf?: readonly Schema[]
}

export interface ApiDocument {
  readonly info: { readonly version: string; readonly description: string }
  readonly tags: readonly { readonly name: string; readonly description: string }[]
  readonly paths: Readonly<Record<string, Readonly<Record<string, Omit<Operation, 'method' | 'path'>>>>>
  readonly components: {
    readonly schemas: Readonly<Record<string, Schema>>
    readonly parameters: Readonly<Record<string, ApiParameter>>
    readonly headers: NonNullable<ApiResponse['headers']>
    /** The shared error response. `x-problems` lists the error codes that any request can cause. */
    readonly responses: { readonly Problem: { readonly 'x-problems': readonly ErrorCode[] } }
  }
}

export interface Operation {
  readonly method: string
  readonly path: string
  readonly operationId: string
  readonly tags: readonly [string]
  readonly summary: string
  readonly description: string
  /** Empty if the operation is public. */
  readonly security?: readonly unknown[]
  readonly parameters?: readonly ApiParameter[]
  readonly requestBody?: {
    readonly required?: boolean
    readonly description?: string
    readonly content: Content
  }
  readonly responses: Readonly<Record<string, ApiResponse>>
  /** The error codes that are particular to the operation. */
  readonly 'x-problems'?: readonly ErrorCode[]
}

export interface ApiParameter {
  readonly name: string
  readonly in: 'path' | 'query' | 'header'
  readonly required?: boolean
  readonly description?: string
  readonly schema: Schema
}

export interface ApiResponse {
  readonly description: string
  readonly headers?: Readonly<Record<string, { readonly description?: string; readonly schema: Schema }>>
  readonly content?: Content
}

type Content = Readonly<Record<string, { readonly schema?: Schema; readonly example?: unknown }>>

/** The operations with their shared parameters and headers in place, and without the `default` response for errors. */
export function operationsOf({ paths, components }: ApiDocument): Operation[] {
  const resolved = <Part extends object>(part: Part, shared: Readonly<Record<string, Part>>): Part =>
    '$ref' in part ? shared[nameOf(part as Schema)!]! : part
  const withHeaders = ({ headers, ...response }: ApiResponse): ApiResponse => ({
    ...response,
    ...(headers && { headers: mapValues(headers, (header) => resolved(header, components.headers)) }),
  })
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { parameters, responses, ...operation }]) => {
      const { default: _, ...successes } = responses
      return {
        ...operation,
        ...(parameters && { parameters: parameters.map((each) => resolved(each, components.parameters)) }),
        responses: mapValues(successes, withHeaders),
        method: method.toUpperCase(),
        path,
      }
    }),
  )
}

function mapValues<Value>(record: Readonly<Record<string, Value>>, map: (value: Value) => Value) {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]))
}

/** The name of the schema that this one refers to. */
export function nameOf(schema: Schema | undefined): string | undefined {
  return schema?.$ref?.split('/').at(-1)
}
