import { KEY_ID, KEY_PREFIX, KEYS_MAX } from '../../services/access/keys.ts'
import { ANONYMOUS } from '../../services/access/principal.ts'
import type { RuleOutcome } from '../../services/access/rule-outcomes.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { callJson, type CallOptions } from '../client/errors.ts'

/** What a key and a caller have in common. */
export interface RightsJson {
  readonly grants: readonly string[]
  readonly limits: Readonly<Record<string, number>>
  readonly expiresAt?: string
}

export interface KeyJson extends RightsJson {
  readonly id: string
  readonly name: string
  readonly createdAt?: string
  readonly lastUsedAt?: string
}

export interface ChangedKeyJson extends KeyJson {
  readonly brokersBehind: readonly string[]
}

export interface CreatedKeyJson extends ChangedKeyJson {
  readonly key: string
}

export interface CallerJson extends RightsJson {
  readonly principal: string
  readonly name: string
  readonly isOpen: boolean
  /** What is left of each limit. */
  readonly remaining: RightsJson['limits']
  readonly rules?: readonly RuleOutcome[]
}

const PAGE_KEYS = 1_000

export function whoAmI(url: string, options: CallOptions = {}): Promise<CallerJson> {
  return callJson(url, 'v1/whoami', options)
}

export function createKey(url: string, spec: object): Promise<CreatedKeyJson> {
  return callJson(url, 'v1/keys', { method: 'POST', json: spec })
}

/** Includes the entry `anonymous`. */
export async function listKeys(url: string): Promise<KeyJson[]> {
  const keys: KeyJson[] = []
  const query = new URLSearchParams({ limit: String(PAGE_KEYS) })
  for (let page = 0; page <= KEYS_MAX / PAGE_KEYS; page++) {
    const { items, nextPageToken } = await callJson<{ items: KeyJson[]; nextPageToken?: string }>(
      url,
      `v1/keys?${query.toString()}`,
    )
    keys.push(...items)
    if (nextPageToken === undefined) break
    query.set('pageToken', nextPageToken)
  }
  return keys
}

/** Finds a key by its id, by its name if that is unique, or by its secret, which is how a leaked key turns up. */
export function findKey(keys: readonly KeyJson[], text: string): KeyJson {
  const wanted = text.startsWith(KEY_PREFIX) ? text.slice(KEY_PREFIX.length).split('_')[0]! : text
  const byId = KEY_ID.test(wanted) ? keys.filter(({ id }) => id === wanted) : []
  const [key, ...others] = byId.length > 0 ? byId : keys.filter(({ name }) => name === wanted)
  if (key === undefined)
    throw new CommandError(EXIT.refused, `No key has the id or name '${wanted}'.`, {
      hint: 'List the keys with `synod key list`.',
    })
  if (others.length === 0) return key
  const choices = [key, ...others].map(({ id, createdAt }) => `  ${id}  created ${createdAt}`)
  throw new CommandError(EXIT.usage, `${choices.length} keys have the name '${wanted}'.`, {
    hint: ['Use one of their ids:', ...choices].join('\n'),
  })
}

export function isRealKey({ id }: KeyJson): boolean {
  return id !== ANONYMOUS
}

/** Whether the cluster has no key, and no issuer except this one. */
export async function hasNoOtherCredentials(issuer: string | undefined, url: string): Promise<boolean> {
  const { items } = await callJson<{ items: readonly { name: string }[] }>(url, 'v1/issuers')
  return items.every(({ name }) => name === issuer) && !(await listKeys(url)).some(isRealKey)
}
