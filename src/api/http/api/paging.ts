import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../base/errors.ts'
import { integerParameter } from './parameters.ts'

export const LIST_LIMIT = { min: 1, max: 1_000, default: 100 }

export const pageQuery = z.object({
  limit: integerParameter('The maximum number of items.', LIST_LIMIT),
  pageToken: z.string().max(750).optional().describe('The `nextPageToken` of the previous page.'),
})

export const listQuery = z.object({
  prefix: z.string().max(249).optional().describe('List only names with this prefix.'),
  ...pageQuery.shape,
})

/** The token of the next page, or undefined if `found` has at most `count` items. It is opaque, so that its format can change. */
export function pageTokenAfter<Item>(
  found: readonly Item[],
  count: number,
  keyOf: (item: Item) => string,
): string | undefined {
  return found.length > count ? pageTokenOf(keyOf(found[count - 1]!)) : undefined
}

/** The key of the previous page's last item. Errors: 'invalid-cursor'. */
export function decodePageToken(token: string, keyPattern: RegExp): string {
  const key = Buffer.from(token, 'base64url').toString('utf8')
  if (keyPattern.test(key) && pageTokenOf(key) === token) return key
  throw new SynodError('invalid-cursor', `'${token.slice(0, 80)}' is not a page token.`)
}

export function pageTokenOf(key: string): string {
  return Buffer.from(key, 'utf8').toString('base64url')
}
