import { z } from '@hono/zod-openapi'

import { invalidParameter, SynodError } from '../../../base/errors.ts'

type Resource = 'topic' | 'group' | 'key' | 'issuer'

/** The schemas of a resource's `ETag` and `If-Match` headers. `remark` is appended to the ETag's description in the API reference. */
export function conditionalHeaders(resource: Resource, remark = '') {
  const etag = `Identifies this revision of the ${resource}, for If-Match. ${remark}`.trim()
  const condition = `Apply the request only if the ${resource} still has this ETag.`
  return {
    etagHeaders: z.object({ ETag: z.string().describe(etag) }),
    ifMatch: z.object({ 'if-match': z.string().optional().describe(condition) }),
  }
}

/** The header with which a PUT only creates. Not an enum, for which generators would declare a type per operation. */
export const onlyCreateShape = {
  'if-none-match': z
    .string()
    .regex(/^\*$/, 'A write takes only `*`.')
    .optional()
    .describe('`*`: only create, and never change what exists.'),
}

/** Whether a PUT has `If-None-Match: *`. Errors: 'invalid-parameter' if it also has If-Match. */
export function onlyCreates(headers: {
  readonly 'if-match'?: string | undefined
  readonly 'if-none-match'?: string | undefined
}): boolean {
  if (headers['if-none-match'] === undefined) return false
  if (headers['if-match'] === undefined) return true
  throw invalidParameter('The request has If-Match and If-None-Match.', 'Send one of the two.')
}

/** A resource's ETag. It includes the id, because revisions restart when a resource is deleted and created again. */
export function etagOf({ id, revision }: { readonly id: string; readonly revision: number }): string {
  return `"${id}-${revision}"`
}

/**
 * The text between the quotes of an If-Match header, or undefined if the request has no condition. If the header is not exactly one strong
 * ETag, returns the empty string, which matches nothing.
 */
export function requiredTag(header = '*'): string | undefined {
  return header === '*' ? undefined : (/^"([\w-]{1,64})"$/.exec(header)?.[1] ?? '')
}

/** The revision that If-Match requires of the resource with this id, if any. Errors: 'etag-mismatch'. */
export function requiredRevision(resource: Resource, id: string, header = '*'): number | undefined {
  const tag = requiredTag(header)
  if (tag === undefined) return undefined
  const [, named, revision] = /^(.+)-(\d{1,15})$/.exec(tag) ?? []
  if (named === id) return Number(revision)
  throw new SynodError('etag-mismatch', `If-Match ${header.slice(0, 80)} is not an ETag of this ${resource}.`)
}
