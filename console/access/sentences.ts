import { plural } from '../../src/base/display/words.ts'
import { patternsOf, type Grant } from '../../src/services/access/grants.ts'
import { ANONYMOUS } from '../../src/services/access/principal.ts'
import type { AuditEvent } from '../../src/services/access/audit/events.ts'
import { curlOf } from '../snippets/curl.ts'
import type { Schemas } from '../api/types.ts'
import { brokersText, countText, upperFirst } from '../ui/format.ts'

type Key = Schemas['ApiKey']

/** A key that expires within this time is pointed out. */
export const SOON_MS = 7 * 86_400_000

export const msLeft = ({ expiresAt }: Key, nowMs: number): number =>
  expiresAt === undefined ? Infinity : Date.parse(expiresAt) - nowMs

export function keysText(all: readonly Key[], nowMs: number): string {
  const keys = all.filter(({ id }) => id !== ANONYMOUS)
  const expired = keys.filter((key) => msLeft(key, nowMs) <= 0).length
  const soon = keys.filter((key) => msLeft(key, nowMs) < SOON_MS).length - expired
  const isPublic = all.some(({ id, grants }) => id === ANONYMOUS && grants.length > 0)
  return [
    `The cluster has ${plural(keys.length, 'API key')}.`,
    expired > 0 && `${countText(expired)} ${expired === 1 ? 'has' : 'have'} expired.`,
    soon > 0 && `${countText(soon)} ${soon === 1 ? 'expires' : 'expire'} within a week.`,
    isPublic ? 'Some topics are open to callers without credentials.' : 'Every caller needs credentials.',
  ]
    .filter(Boolean)
    .join(' ')
}

/** A warning if the change removes the cluster's last key or last admin key. `grants` are the new grants, or undefined to revoke. */
export function lockoutText(
  key: Key,
  all: readonly Key[],
  nowMs: number,
  grants?: readonly Grant[],
): string | undefined {
  const others = all.filter(({ id }) => id !== key.id && id !== ANONYMOUS)
  if (grants === undefined && others.length === 0)
    return 'This is the last API key. Without keys and issuers, a cluster is open to its own machine if it is local, open to everyone if it is insecure, and otherwise closed to all.'
  const isAdmin = (each: Key) => each.grants.includes('admin') && msLeft(each, nowMs) > 0
  if (!isAdmin(key) || grants?.includes('admin') === true || others.some(isAdmin)) return undefined
  return 'This is the last API key that may do everything. Unless an issuer gives that right, only someone with the cluster secret can create keys afterwards.'
}

export function behindText(
  { brokersBehind }: { brokersBehind: readonly string[] },
  effect: string,
): string | undefined {
  if (brokersBehind.length === 0) return undefined
  return `${upperFirst(brokersText(brokersBehind))} did not confirm the change. A broker that is down catches up when it starts. One that runs but is cut off ${effect} until it reconnects.`
}

/** A sample curl command for trying a key with these grants. It only reads, because the topics may be in production. */
export function firstCommand(
  grants: readonly Grant[],
  baseUrl: string,
): { purpose: string; command: string } {
  const call = { baseUrl, method: 'GET', needsKey: true }
  const topic = patternsOf(grants, ['read']).find((pattern) => !pattern.endsWith('*'))
  return topic === undefined
    ? { purpose: 'shows what the API key may do', command: curlOf({ ...call, path: '/v1/whoami' }) }
    : {
        purpose: `reads the latest records of ${topic}`,
        command: curlOf({ ...call, path: `/v1/topics/${topic}/records`, query: { from: '-1' } }),
      }
}

/** "Create topic" for `createTopic`, and "Unsafe recover" for `unsafe-recover`. */
export function actionText({ event }: AuditEvent): string {
  return upperFirst(event.replaceAll(/-|:|(?=[A-Z])/g, ' ').toLowerCase()).replace(/\bapi\b/i, 'API')
}

/** The target of an audit event for display: a shortened API path such as `orders/groups/mailer`, or the name of a key or cluster. */
export function targetText({ event, target, changes }: AuditEvent): string {
  const name = changes?.['name']
  if (/Key$|Cluster$/.test(event) && typeof name === 'string') return name
  // Drop a prefix such as /v1/topics/, because the event's action already names the kind of resource.
  return target.replace(/^\/v1\/[^/]+\/?/, '')
}

/** All words must occur, in what the row shows or in any field of the event. */
export function mentions(event: AuditEvent, search: string): boolean {
  const text = `${actionText(event)} ${JSON.stringify(Object.values(event))}`.toLowerCase()
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word))
}
