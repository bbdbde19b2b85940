import { GRANT, may, type Grant } from '../../src/services/access/grants.ts'
import { listText, plural } from '../ui/format.ts'

/** What a key can be for, in the words of its user. `work` takes two grants, which are easy to get wrong. */
export const PURPOSES = {
  produce: 'Produce to',
  read: 'Read from',
  work: 'Work on',
  manage: 'Manage',
  observe: 'Watch the cluster',
  operate: 'Operate the cluster',
  admin: 'Do everything',
} as const

export type Purpose = keyof typeof PURPOSES

/** One line of the form. */
export interface Permission {
  readonly purpose: Purpose
  /** A name, or a prefix and `*`. */
  readonly topics: string
  readonly groups: string
}

const CLUSTER_WIDE: Partial<Record<Purpose, string>> = {
  observe: 'Sees brokers, topics, groups and metrics, but no records.',
  operate: 'Also moves partitions, and drains and removes brokers. It reads no records.',
  admin: 'Reads and deletes all records, and creates and revokes keys. No service needs this.',
}

export const takesTopics = (purpose: Purpose): boolean => CLUSTER_WIDE[purpose] === undefined

export function grantsOf(permissions: readonly Permission[]): Grant[] {
  const grants = permissions.flatMap(({ purpose, topics, groups }) =>
    purpose === 'work'
      ? [`read:${topics}`, `join:${groups}`]
      : takesTopics(purpose)
        ? `${purpose}:${topics}`
        : purpose,
  )
  return [...new Set(grants)]
}

/** The reverse of `grantsOf`. A `join` applies to every topic that the key may read, so any of them can go with it. */
export function permissionsOf(grants: readonly Grant[]): Permission[] {
  const parts = grants.map((grant) => grant.split(':') as [right: Purpose | 'join', pattern?: string])
  const [, read = ''] = parts.find(([right]) => right === 'read') ?? []
  const joins = parts.some(([right]) => right === 'join')
  return parts
    .filter(([right, pattern]) => !(joins && right === 'read' && pattern === read))
    .map(([right, pattern = '']) =>
      right === 'join'
        ? { purpose: 'work', topics: read, groups: pattern }
        : { purpose: right, topics: pattern, groups: '' },
    )
}

export const isPattern = (text: string): boolean => GRANT.test(`read:${text}`)

const TOPIC_EFFECTS: Partial<Record<Purpose, string>> = {
  work: 'Reads the topic as a worker or consumer of that group.',
  manage: 'Creates, changes, trims and deletes the topic and its groups.',
}

/** What a line of the form allows now. `existing` has the names of all topics, if they are known. */
export function effectOf({ purpose, topics }: Permission, existing: readonly string[] | undefined): string {
  return CLUSTER_WIDE[purpose] ?? `${TOPIC_EFFECTS[purpose] ?? ''} ${coverageOf(topics, existing)}`.trim()
}

function coverageOf(topics: string, existing: readonly string[] | undefined): string {
  if (!isPattern(topics)) return 'A name that ends in * covers all that begin alike.'
  if (existing === undefined || topics.startsWith('_synod.')) return ''
  const covered = existing.filter((name) => may([`read:${topics}`], 'read', name))
  if (!topics.endsWith('*')) return covered.length === 0 ? 'No topic has this name yet.' : ''
  if (covered.length === 0) return 'Covers no topic yet, but later ones.'
  return `Covers ${covered.length > 3 ? plural(covered.length, 'topic') : listText(covered)}, and later ones.`
}

const GRANT_WORDS: Readonly<Record<string, string>> = {
  produce: 'produce to',
  read: 'read',
  manage: 'manage',
  join: 'work in group',
  observe: 'watch the cluster',
  operate: 'operate the cluster',
  admin: 'do everything',
}

/** Each right in words, with its patterns. */
export function grantWords(grants: readonly Grant[]): { verb: string; patterns: string[] }[] {
  return Object.entries(GRANT_WORDS).flatMap(([right, verb]) => {
    const own = grants.filter((grant) => grant.split(':')[0] === right)
    return own.length === 0 ? [] : { verb, patterns: own.flatMap((grant) => grant.split(':').slice(1)) }
  })
}
