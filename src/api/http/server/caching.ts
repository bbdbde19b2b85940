import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'

import { ANONYMOUS, type Principal } from '../../../services/access/principal.ts'
import type { TopicId } from '../../../base/ids.ts'

const YEAR_S = 31_536_000
/** Increment this when the representation of records changes, to invalidate cached responses. */
const FORMAT_VERSION = 2

/** A range of committed records. They never change, but caches may still serve them after a trim. */
export interface ImmutableRange {
  /** Topic ids repeat in a new cluster, which often has the address of the old one. */
  readonly clusterId: string
  readonly topicId: TopicId
  readonly partition: number
  readonly fromOffset: number
  readonly nextOffset: number
  /** The URL has a cursor, which contains the topic id. A topic name alone can be reused by a new topic. */
  readonly namesTopicId: boolean
  /** Records that need credentials are not stored, because a browser would keep them on its disk after a logout. */
  readonly principal: Principal
}

/** Allows caching: without revalidation if the URL always means the same records, otherwise with it. */
export function cacheHeaders(records: ImmutableRange): OutgoingHttpHeaders {
  const { clusterId, topicId, partition, fromOffset, nextOffset } = records
  const freshness = records.namesTopicId ? `max-age=${YEAR_S}, immutable` : 'no-cache'
  return {
    ETag: `"${FORMAT_VERSION}-${clusterId}-${topicId}-${partition}-${fromOffset}-${nextOffset}"`,
    'Cache-Control': records.principal.id === ANONYMOUS ? freshness : 'no-store',
    // Cross-origin responses have additional headers.
    Vary: 'Origin',
  }
}

/** Evaluates If-None-Match, which uses weak comparison (RFC 9110, 13.1.2). */
export function isNotModified(request: IncomingMessage, headers: OutgoingHttpHeaders): boolean {
  const requested = request.headers['if-none-match']
  const { ETag: own } = headers
  if (requested === undefined || own === undefined) return false
  const tags = requested.split(',').map((tag) => tag.trim().replace(/^W\//, ''))
  return tags.some((tag) => tag === '*' || tag === own)
}
