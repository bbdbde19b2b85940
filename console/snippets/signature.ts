import { headerOf, type Call, type Scalar } from './call.ts'

/** What the generators of the typed APIs take from an operation of the OpenAPI document. */
export interface Signature {
  readonly operationId: string
  readonly tag: string
  /** In the order of the document. */
  readonly parameters: readonly Parameter[]
  readonly body?: { readonly typeName: string; readonly isRequired: boolean }
  /** The media type of a successful response, if it has a body. */
  readonly responseType?: string
}

export interface Parameter {
  readonly name: string
  readonly in: 'path' | 'query' | 'header'
  readonly isRequired: boolean
  readonly type: 'string' | 'enum' | 'boolean' | 'int32' | 'int64' | 'number'
}

export interface Argument extends Parameter {
  readonly value: Scalar | undefined
}

/** Pairs each parameter with its value in the call. */
export function argumentsOf(call: Call, { parameters }: Signature): Argument[] {
  return parameters.map((parameter) => {
    const { name } = parameter
    if (parameter.in === 'header') return { ...parameter, value: headerOf(call, name) }
    return { ...parameter, value: (parameter.in === 'path' ? call.params : call.query)?.[name] }
  })
}

/** Whether the value is written as a string, in quotes. */
export function isText({ type }: Parameter): boolean {
  return type === 'string' || type === 'enum'
}

export function jsonOf({ body }: Call): unknown {
  return typeof body === 'string' ? JSON.parse(body) : undefined
}
