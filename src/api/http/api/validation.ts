import type { IncomingHttpHeaders } from 'node:http'
import { z, type RouteConfig } from '@hono/zod-openapi'

import { unknownNameHint, unknownWordHint } from '../../../base/did-you-mean.ts'
import { invalidParameter, SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import { beforeValidation } from '../records/before-validation.ts'
import { parseJson, withoutBom } from '../records/json-slices.ts'
import type { Query } from '../server/request.ts'

/** Errors in the structure of a body are reported before errors in its values. */
const PRIORITY = ['unknown-field', 'invalid-field', 'invalid-config'] as const

/** The most field errors that one response lists. A body with nested lists can have hundreds. */
const ERRORS_MAX = 100

interface FieldError {
  readonly pointer: string
  readonly code: (typeof PRIORITY)[number]
  readonly detail: string
}

type Output<R extends RouteConfig, Part extends string> =
  R['request'] extends Record<Part, infer Schema> ? z.output<Schema> : object

/** A request's validated path parameters, query and headers. These objects may be reused for other requests. */
export interface RouteInput<R extends RouteConfig> {
  readonly params: Output<R, 'params'>
  readonly query: Output<R, 'query'>
  readonly headers: Output<R, 'headers'>
}

export function paramNamesOf({ path }: RouteConfig): string[] {
  return Array.from(path.matchAll(/\{(\w+)\}/g), ([, name]) => name!)
}

export function queryNamesOf({ request }: RouteConfig): string[] {
  return Object.keys(shapeOf(request?.query))
}

/** The query parameters that may be repeated. */
export function listNamesOf({ request }: RouteConfig): string[] {
  return Object.entries(shapeOf(request?.query))
    .filter(([, field]) => field instanceof z.ZodOptional && field.unwrap() instanceof z.ZodArray)
    .map(([name]) => name)
}

function shapeOf(schema: unknown): Readonly<Record<string, z.ZodType>> {
  return schema instanceof z.ZodObject ? schema.shape : {}
}

/**
 * Returns a function that validates a route's parameters and headers. Parsing whole objects would take 6% of a small produce, so it checks
 * only present or required fields, and caches the result for the latest path. Errors: 'invalid-parameter'.
 */
export function inputReader<R extends RouteConfig>(
  route: R,
): (params: readonly string[], query: Query, headers: IncomingHttpHeaders) => RouteInput<R> {
  const paramNames = paramNamesOf(route)
  const paramsOf = partReader(
    route.request?.params,
    (texts: readonly string[], name) => texts[paramNames.indexOf(name)],
  )
  const queryOf = partReader(route.request?.query, (query: Query, name) => query.get(name))
  const headersOf = partReader(route.request?.headers, (headers: IncomingHttpHeaders, name) => headers[name])
  let noQuery: object | undefined
  let latest: { readonly given: readonly string[]; readonly params: object } | undefined
  return (given, queryTexts, headerTexts) => {
    const query = queryTexts.size === 0 ? (noQuery ??= queryOf(queryTexts)) : queryOf(queryTexts)
    if (latest === undefined || !areEqual(given, latest.given)) latest = { given, params: paramsOf(given) }
    return { query, params: latest.params, headers: headersOf(headerTexts) } as RouteInput<R>
  }
}

function partReader<Source>(
  schema: unknown,
  textOf: (source: Source, name: string) => unknown,
): (source: Source) => object {
  invariant(
    !(schema instanceof z.ZodObject) || (schema.def.checks ?? []).length === 0,
    'Parameters are checked one by one.',
  )
  const fields = Object.entries(shapeOf(schema)).map(([name, field]) => {
    const absent = field.safeParse(undefined)
    return { name, field, mayBeSkipped: absent.success && absent.data === undefined }
  })
  return (source) => {
    const values: Record<string, unknown> = {}
    for (const { name, field, mayBeSkipped } of fields) {
      const text = textOf(source, name)
      if (text !== undefined || !mayBeSkipped)
        values[name] = validateParameter(name, field, text as string | undefined)
    }
    return values
  }
}

function areEqual(a: readonly string[], b: readonly string[]): boolean {
  for (let index = 0; index < a.length; index++) if (a[index] !== b[index]) return false
  return true
}

/** The parameters that error messages call a name, as in "not a valid topic name". */
const NAMES = ['topic', 'group', 'member']

/** Parse options that suppress zod's default error messages, which talk about regex patterns and types. */
const NO_MESSAGE = { error: () => '' }

/**
 * Validates one path parameter, query parameter or header. The message of the failed check becomes the hint:
 * either a sentence, or 'expected …'. Errors: 'invalid-parameter'.
 */
function validateParameter(name: string, schema: z.ZodType, text: string | undefined): unknown {
  const result = schema.safeParse(text)
  if (result.success) return result.data
  // Parse options slow zod down, so they are passed only after a failure.
  const issue = schema.safeParse(text, NO_MESSAGE).error!.issues[0]!
  const hint =
    issue.code === 'invalid_value'
      ? unknownWordHint(name, text ?? '', issue.values.map(String))
      : issue.message.replace(/^expected (.*)/, `${name} must be $1.`) || undefined
  const detail =
    text === undefined
      ? `The parameter '${name}' is missing.`
      : `'${text.slice(0, 260)}' is not a valid ${NAMES.includes(name) ? `${name} name` : `value for '${name}'`}.`
  throw invalidParameter(detail, hint)
}

/** Parses and validates a JSON body. A thrown error has the code of the most important failure, and lists the failures in `errors`. */
export function validateBody<Schema extends z.ZodObject>(
  schema: Schema,
  body: Buffer,
  isRequired: boolean,
): z.output<Schema> {
  const given = body.byteLength === 0 && !isRequired ? {} : parseJson(withoutBom(body))
  return validateFields(schema, given)
}

/** Like `validateBody`, for a body that is already parsed. */
export function validateFields<Schema extends z.ZodObject>(schema: Schema, given: unknown): z.output<Schema> {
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
