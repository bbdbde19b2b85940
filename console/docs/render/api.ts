/** Reads the checked-in API documents, so that the reference says what clients are generated from. */
import { readFileSync } from 'node:fs'
import { load } from 'js-yaml'
import type { ErrorCode } from '../../../src/base/errors.ts'
import { nameOf, operationsOf, type ApiDocument, type Operation, type Schema } from '../openapi.ts'

export type Schemas = ApiDocument['components']['schemas']

export interface Api extends Pick<ApiDocument, 'info' | 'tags'> {
  readonly operations: readonly Operation[]
  readonly schemas: Schemas
  /** The errors that any request can cause. */
  readonly commonCodes: readonly ErrorCode[]
}

export interface SessionApi {
  readonly description: string
  readonly clientFrames: readonly Frame[]
  readonly brokerFrames: readonly Frame[]
  readonly closeCodes: readonly { readonly code: number; readonly reason: string }[]
  readonly schemas: Schemas
}

export interface Frame {
  readonly name: string
  readonly schema: Schema
  readonly example: unknown
}

interface AsyncapiDocument {
  readonly info: { readonly description: string }
  readonly channels: { readonly session: { readonly description: string } }
  readonly operations: Readonly<
    Record<'clientSends' | 'brokerSends', { readonly messages: readonly Schema[] }>
  >
  readonly components: {
    readonly messages: Readonly<Record<string, { payload: Schema; examples?: { payload: unknown }[] }>>
    readonly schemas: Schemas
  }
}

export function readApi(): Api {
  const document = read('openapi/openapi.yaml') as ApiDocument
  const { schemas, responses } = document.components
  return {
    ...document,
    operations: operationsOf(document),
    schemas,
    commonCodes: responses.Problem['x-problems'],
  }
}

export function isPublic({ security }: Operation): boolean {
  return security?.length === 0
}

export function readSessionApi(): SessionApi {
  const { info, channels, operations, components } = read('openapi/asyncapi.yaml') as AsyncapiDocument
  const frameOf = (reference: Schema): Frame => {
    const name = nameOf(reference)!
    const { payload, examples } = components.messages[name]!
    return { name, schema: components.schemas[nameOf(payload)!]!, example: examples?.[0]?.payload }
  }
  return {
    description: info.description,
    clientFrames: operations.clientSends.messages.map(frameOf),
    brokerFrames: operations.brokerSends.messages.map(frameOf),
    closeCodes: [...channels.session.description.matchAll(/^- (\d+): (.)(.*)/gm)].map(
      ([, code, first, rest]) => ({
        code: Number(code),
        reason: `${first!.toUpperCase()}${rest}.`,
      }),
    ),
    schemas: components.schemas,
  }
}

/** Parses a YAML file with `js-yaml`. The `yaml` package that the broker uses is three times slower, which would delay `npm start`. */
function read(file: string): unknown {
  return load(readFileSync(file, 'utf8'))
}
