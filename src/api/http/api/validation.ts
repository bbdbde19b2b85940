import type { IncomingHttpHeaders } from 'node:http'
import { z, type RouteConfig } from '@hono/zod-openapi'

import { unknownNameHint, unknownWordHint } from '../../../base/did-you-mean.ts'
import { SynodError } from '../../../base/errors.ts'
import { beforeValidation } from '../records/before-validation.ts'
import { parseJson, withoutBom } from '../records/json-slices.ts'
import type { Query } from '../server/request.ts'

/** Errors in the structure of a body are reported before errors in its values. */
const PRIORITY = ['unknown-field', 'invalid-field', 'invalid-config'] as const

/** Nested lists can have hundreds of faults. */
const ERRORS_MAX = 100

interface FieldError {
  readonly pointer: string
  readonly code: (typeof PRIORITY)[number]
  readonly detail: string
}

type Output<R extends RouteConfig, Part extends string> =
  R['request'] extends Record<Part, infer Schema> ? z.output<Schema> : object

/** What the schemas of a route make of a request, apart from its body. */
export interface RouteInput<R extends RouteConfig> {
  readonly params: Output<R, 'params'>
  readonly query: Output<R, 'query'>
  readonly headers: Output<R, 'headers'>
}

export function paramNamesOf({ path }: RouteConfig): string[] {
  return Array.from(path.matchAll(/\{(\w+)\}/g), ([, name]) => name!)
}

export function queryNamesOf({ request }: RouteConfig): string[] {
  return namesOf(request?.query)
}

function namesOf(schema: unknown): string[] {
  return schema instanceof z.ZodObject ? Object.keys(schema.shape) : []
}

/**
 * Returns the function that applies a route's schemas. They would take 5% of a small produce, so it reuses its results for an
 * empty query, for absent headers and for the same path as before. Errors: 'invalid-parameter'.
 */
export function inputReader<R extends RouteConfig>(
  route: R,
): (params: readonly string[], query: Query, headers: IncomingHttpHeaders) => RouteInput<R> {
  const [paramsOf, queryOf, headersOf] = (['params', 'query', 'headers'] as const).map((part) => {
    const schema = route.request?.[part]
    return (given: Readonly<Record<string, unknown>>) =>
      schema instanceof z.ZodObject ? validateParameters(schema, given) : {}
  })
  const paramNames = paramNamesOf(route)
  const headerNames = namesOf(route.request?.headers)
  let noQuery: object | undefined
  let noHeaders: object | undefined
  let latest: { readonly given: readonly string[]; readonly params: object } | undefined
  return (given, queryTexts, headerTexts) => {
    const query =
      queryTexts.size === 0 ? (noQuery ??= queryOf!({})) : queryOf!(Object.fromEntries(queryTexts))
    if (latest === undefined || !areEqual(given, latest.given))
      latest = {
        given,
        params: paramsOf!(Object.fromEntries(paramNames.map((name, at) => [name, given[at]]))),
      }
    const headers = hasAny(headerTexts, headerNames)
      ? headersOf!(headerTexts)
      : (noHeaders ??= headersOf!({}))
    return { query, params: latest.params, headers } as RouteInput<R>
  }
}

function areEqual(a: readonly string[], b: readonly string[]): boolean {
  for (let index = 0; index < a.length; index++) if (a[index] !== b[index]) return false
  return true
}

function hasAny(headers: IncomingHttpHeaders, names: readonly string[]): boolean {
  for (const name of names) if (headers[name] !== undefined) return true
  return false
}

/** The parameters whose value is a name. */
const NAMES = ['topic', 'group', 'member']

/** Replaces zod's own messages, which speak of patterns and types. */
const NO_MESSAGE = { error: () => '' }

/**
 * Validates the path parameters, the query or the headers of a request. The message of the failed check becomes the hint:
 * either a sentence, or 'expected …'. Errors: 'invalid-parameter'.
 */
function validateParameters<Schema extends z.ZodType<object>>(
  schema: Schema,
  given: Readonly<Record<string, unknown>>,
): z.output<Schema> {
  const result = schema.safeParse(given)
  if (result.success) return result.data
  // Options slow zod down, so only a failure pays for them.
  const issue = schema.safeParse(given, NO_MESSAGE).error!.issues[0]!
  const name = String(issue.path[0])
  const text = given[name] as string | undefined
  const hint =
    issue.code === 'invalid_value'
      ? unknownWordHint(name, text ?? '', issue.values.map(String))
      : issue.message.replace(/^expected (.*)/, `${name} must be $1.`) || undefined
  const detail =
    text === undefined
      ? `The parameter '${name}' is missing.`
      : `'${text.slice(0, 260)}' is not a valid ${NAMES.includes(name) ? `${name} name` : `value for '${name}'`}.`
  throw new SynodError('invalid-parameter', detail, { hint })
}

/** Parses and validates a JSON body. The most important error sets the code, and the fact `errors` lists them. */
export function validateBody<Schema extends z.ZodObject>(
  schema: Schema,
  body: Buffer,
  isRequired: boolean,
): z.output<Schema> {
  const given = body.byteLength === 0 && !isRequired ? {} : parseJson(withoutBom(body))
  const result = schema.safeParse(beforeValidation(schema, given), { reportInput: true })
  if (result.success) return result.data
  const { issues } = result.error
  const errors = issues.flatMap((issue) => fieldErrors(issue, 'config' in schema.shape))
  const first = errors.reduce((a, b) => (PRIORITY.indexOf(b.code) < PRIORITY.indexOf(a.code) ? b : a))
  const hint =
    first.code === 'unknown-field'
      ? unknownFieldHint(schema, first.pointer)
      : valueHint(issues.find(({ path }) => pointer(path.map(String)) === first.pointer))
  throw new SynodError(first.code, first.detail, { hint, facts: { errors: errors.slice(0, ERRORS_MAX) } })
}

function valueHint(issue: z.core.$ZodIssue | undefined): string {
  if (issue?.code !== 'invalid_value' || typeof issue.input !== 'string')
    return 'See /docs/api for the valid values.'
  return unknownWordHint(issue.path.join('.'), issue.input, issue.values.map(String))
}

function fieldErrors(issue: z.core.$ZodIssue, hasSettings: boolean): FieldError[] {
  const path = issue.path.map(String)
  if (issue.code === 'unrecognized_keys')
    return issue.keys.map((key) => {
      const name = key.slice(0, 128)
      return {
        pointer: pointer([...path, name]),
        code: 'unknown-field',
        detail: `There is no field '${name}' here.`,
      }
    })
  // A number such as 1e999 parses as Infinity, which zod reports as a wrong type.
  const isInfinite = 'received' in issue && String(issue.received).endsWith('Infinity')
  const isOutOfRange = issue.code === 'too_small' || issue.code === 'too_big' || isInfinite
  const code = hasSettings && isOutOfRange ? 'invalid-config' : 'invalid-field'
  const subject = path.length === 0 ? 'The body' : `'${path.join('.')}'`
  return [
    {
      pointer: pointer(path),
      code,
      detail: `${subject} is invalid: ${issue.message.replace(/^Invalid input: |\.$/g, '')}.`,
    },
  ]
}

function unknownFieldHint(schema: z.ZodObject, at: string): string {
  const name = at.slice(at.lastIndexOf('/') + 1)
  const fields = new Map(fieldPaths(schema))
  const path = fields.get(name)
  return path === undefined ? unknownNameHint(name, [...fields.keys()]) : `Move the field to ${path}.`
}

/** The name and JSON pointer of every field, including nested fields. */
function fieldPaths(schema: unknown, parent = ''): [name: string, path: string][] {
  if (schema instanceof z.ZodOptional) return fieldPaths(schema.unwrap(), parent)
  if (schema instanceof z.ZodArray) return fieldPaths(schema.element, `${parent}/0`)
  if (!(schema instanceof z.ZodObject)) return []
  return Object.entries(schema.shape).flatMap(([name, field]) => [
    [name, `${parent}/${name}`],
    ...fieldPaths(field, `${parent}/${name}`),
  ])
}

function pointer(path: readonly string[]): string {
  return path.map((part) => `/${part.replaceAll('~', '~0').replaceAll('/', '~1')}`).join('')
}
