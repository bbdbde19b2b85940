import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'

import type { TopicId } from '../../types/ids.ts'

const YEAR_S = 31_536_000
/** Counts up when records are shown in another way, so that no cache takes the old bytes for the new ones. */
const FORM_VERSION = 2

/** Records below the high watermark never change; what a trim hides from readers, caches may still show. */
export interface Unchanging {
  /** Topic ids repeat in a new cluster, which often has the address of the old one. */
  readonly clusterId: string
  readonly topicId: TopicId
  readonly partition: number
  readonly fromOffset: number
  readonly nextOffset: number
  /** The URL holds the topic's id, in a cursor. A name alone means other records once the topic is created again. */
  readonly namesTopicId: boolean
}

/** Lets caches keep the response: for good if its URL can never mean other records, otherwise subject to revalidation. */
export function cacheHeaders(records: Unchanging): OutgoingHttpHeaders {
  const { clusterId, topicId, partition, fromOffset, nextOffset } = records
  return {
    ETag: `"${FORM_VERSION}-${clusterId}-${topicId}-${partition}-${fromOffset}-${nextOffset}"`,
    'Cache-Control': records.namesTopicId ? `max-age=${YEAR_S}, immutable` : 'no-cache',
    // The response to a page of another origin has more headers.
    Vary: 'Origin',
  }
}

/** Whether the client has this answer already. The comparison for If-None-Match is the weak one (RFC 9110, 13.1.2). */
export function isNotModified(request: IncomingMessage, headers: OutgoingHttpHeaders): boolean {
  const asked = request.headers['if-none-match']
  const { ETag: own } = headers
  if (asked === undefined || own === undefined) return false
  const tags = asked.split(',').map((tag) => tag.trim().replace(/^W\//, ''))
  return tags.some((tag) => tag === '*' || tag === own)
}
