import { listText, plural } from '../../src/base/display/words.ts'
import { GRANT, may, partsOfGrant, type Grant } from '../../src/services/access/grants.ts'
import {
  KEY_PATTERN_BYTES_MAX,
  patternOfKey,
  type KeyPattern,
} from '../../src/services/access/key-patterns.ts'

/** The purposes that the form offers for a key, with their labels. `work` combines `read` and `join`, which are easy to get wrong. */
export const PURPOSES = {
  produce: 'Produce to',
  read: 'Read from',
  work: 'Work on',
  manage: 'Manage',
  transact: 'Use transactional id',
  observe: 'Watch the cluster',
  operate: 'Operate the cluster',
  admin: 'Do everything',
} as const

export type Purpose = keyof typeof PURPOSES

/** One row of the form that edits the grants of a key. */
export interface Permission {
  readonly purpose: Purpose
  /** A name, or a prefix and `*`. */
  readonly topics: string
  readonly groups: string
  /** Limits the permission to these record keys. Empty means all records. */
  readonly keys?: KeyPattern
}

const CLUSTER_WIDE: Partial<Record<Purpose, string>> = {
  observe: 'Sees brokers, topics, groups and metrics, but no records.',
  operate: 'Also moves partitions, and drains and removes brokers. It reads no records.',
  admin: 'Reads and deletes all records, and creates and revokes API keys. No service needs this.',
}

export const takesTopics = (purpose: Purpose): boolean => CLUSTER_WIDE[purpose] === undefined

export const takesKeys = (purpose: Purpose): boolean => purpose === 'read' || purpose === 'produce'

export function grantsOf(permissions: readonly Permission[]): Grant[] {
  const grants = permissions.flatMap(({ purpose, topics, groups, keys = '' }) =>
    purpose === 'work'
      ? [`read:${topics}`, `join:${groups}`]
      : takesTopics(purpose)
        ? `${purpose}:${topics}${takesKeys(purpose) && keys !== '' ? `/${keys}` : ''}`
        : purpose,
  )
  return [...new Set(grants)]
}

/** Converts grants to form rows. A `join` applies to every readable topic, so its row may show any of the `read` grants' topics. */
export function permissionsOf(grants: readonly Grant[]): Permission[] {
  const parts = grants.map(partsOfGrant)
  const read = parts.find(({ right, keys }) => right === 'read' && keys === undefined)
  const joins = parts.some(({ right }) => right === 'join')
  return parts
    .filter((part) => !(joins && part === read))
    .map(({ right, name = '', keys = '' }) =>
      right === 'join'
        ? { purpose: 'work', topics: read?.name ?? '', groups: name }
        : { purpose: right, topics: name, groups: '', keys },
    )
}

export const isPattern = (text: string): boolean => GRANT.test(`manage:${text}`)
export const isKeyPattern = (text: string): boolean => GRANT.test(`read:t/${text}`)

const TOPIC_EFFECTS: Partial<Record<Purpose, string>> = {
  work: 'Reads the topic as a worker or consumer of that group.',
  transact: 'Uses this id with a Kafka producer, and takes it over from other API keys.',
  manage: 'Creates, changes, trims and deletes the topic and its groups.',
}

/** What a line of the form allows now. `existing` has the names of all topics, if they are known. */
export function effectOf(
  { purpose, topics, keys = '' }: Permission,
  existing: readonly string[] | undefined,
): string {
  const effect = takesKeys(purpose) ? keysEffect(keys) : (TOPIC_EFFECTS[purpose] ?? '')
  return (
    CLUSTER_WIDE[purpose] ??
    `${effect} ${coverageOf(topics, purpose === 'transact' ? undefined : existing)}`.trim()
  )
}

function keysEffect(keys: KeyPattern): string {
  if (keys === '') return ''
  if (keys === '*') return 'For all records, leave the key empty.'
  const [stem, star] = keys.endsWith('*') ? [keys.slice(0, -1), '*'] : [keys, '']
  if (isKeyPattern(keys)) return `Only records whose key ${star === '' ? 'is' : 'begins with'} “${stem}”.`
  const encoded = patternOfKey(stem) + star
  return isKeyPattern(encoded)
    ? `Write this key as “${encoded}”.`
    : `A key may have ${KEY_PATTERN_BYTES_MAX} bytes here.`
}

function coverageOf(topics: string, existing: readonly string[] | undefined): string {
  if (!isPattern(topics)) return 'A name that ends in * covers all that begin alike.'
  if (existing === undefined || topics.startsWith('_synod.')) return ''
  const covered = existing.filter((name) => may([`read:${topics}`], 'read', name))
  if (!topics.endsWith('*')) return covered.length === 0 ? 'No topic has this name yet.' : ''
  if (covered.length === 0) return 'Covers no topic yet, but later ones.'
  return `Covers ${covered.length > 3 ? plural(covered.length, 'topic') : listText(covered)}, and later ones.`
}

/** Whether a grant names a topic or prefix that none of `existing` has. Internal topics are not listed, so they never count. */
export function matchesNoTopic(grant: Grant, existing: readonly string[]): boolean {
  const { right, name = '*' } = partsOfGrant(grant)
  if (right === 'join' || right === 'transact' || name === '*' || name.startsWith('_synod.')) return false
  return !existing.some((topic) => may([`read:${name}`], 'read', topic))
}

const GRANT_WORDS: Readonly<Record<string, string>> = {
  produce: 'produce to',
  read: 'read',
  manage: 'manage',
  join: 'work in group',
  transact: 'use transactional id',
  observe: 'watch the cluster',
  operate: 'operate the cluster',
  admin: 'do everything',
}

/** Each right in words, with its patterns. */
export function grantWords(grants: readonly Grant[]): { right: string; verb: string; patterns: string[] }[] {
  return Object.entries(GRANT_WORDS).flatMap(([right, verb]) => {
    const own = grants.filter((grant) => grant.split(':')[0] === right)
    return own.length === 0
      ? []
      : { right, verb, patterns: own.flatMap((grant) => grant.split(':').slice(1)) }
  })
}
