// Words the errors of ajv for a producer.
import type { ErrorObject } from 'ajv/dist/2020.js'
import { cutShort } from '../display/words.ts'

/** The most characters of a schema or a value that a message repeats. */
export const SHOWN_LENGTH_MAX = 200

/** The first thing that is wrong with a value. `detail` completes a sentence that begins with the field. */
export interface Mismatch {
  readonly pointer: string
  /** The keyword that has failed. */
  readonly code: string
  readonly detail: string
}

/** Such as `/total must be number`. */
export function mismatchText({ pointer, detail }: Mismatch): string {
  return `${pointer === '' ? 'the value' : pointer} ${detail}`
}

export function mismatchOf(error: ErrorObject): Mismatch {
  const { instancePath, keyword: code, message = '' } = error
  const params: Record<string, unknown> = error.params
  if (params['closest'] !== undefined && params['matching'] === null) {
    const closest = mismatchOf(params['closest'] as ErrorObject)
    return { ...closest, detail: `${closest.detail} (in the closest alternative)` }
  }
  const name = (params['missingProperty'] ?? params['additionalProperty'] ?? error.propertyName) as
    | string
    | undefined
  const field = name === undefined ? '' : `/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`
  const said = (detail: string) => ({
    pointer: cutShort(instancePath + field, SHOWN_LENGTH_MAX),
    code,
    detail: cutShort(detail, SHOWN_LENGTH_MAX),
  })
  if (error.propertyName !== undefined) return said(`has a name that ${message}`)
  if (name !== undefined) return said(code === 'additionalProperties' ? 'is not allowed' : 'is missing')
  if (code === 'const') return said(`must be ${JSON.stringify(params['allowedValue'])}`)
  if (code === 'enum') return said(`must be one of ${JSON.stringify(params['allowedValues'])}`)
  return said(code === 'false schema' ? 'is not allowed' : message)
}
