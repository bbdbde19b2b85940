import { z } from 'zod'
import { GRANT, GRANTS_MAX } from '../../../access/grants.ts'
import { BLOCKED_MAX } from '../../../access/issuers.ts'
import { KEY_ID, KEYS_MAX, type Key, type KeyChange } from '../../../access/keys.ts'
import { ANONYMOUS, KEY_NAME, type Limits } from '../../../access/principal.ts'
import { doneWith, rejectWith, type CommandProblem, type MetadataApplied } from '../outcomes.ts'
import { defineCommand, FIELD } from './definition.ts'

/** Options shared by the commands for keys and issuers. They are never retried, because a repeated request could undo a revocation. */
export const ACCESS_CHANGE = { effect: 'not-idempotent', needs: 'admin' } as const

const { whole } = FIELD
const keyId = z.string().regex(KEY_ID)
const keyName = z.string().regex(KEY_NAME)
const keyGrants = z.array(z.string().regex(GRANT)).max(GRANTS_MAX).readonly()
const blockedSubjects = z.array(z.string()).max(BLOCKED_MAX).readonly()

export function storedLimits<Value extends z.ZodType>(value: Value) {
  const rates = { requestsPerSecond: value, produceBytesPerSecond: value, readBytesPerSecond: value }
  return z.strictObject({ ...rates, streams: value, partitions: value }).partial()
}

const TOO_MANY_KEYS: CommandProblem = {
  code: 'invalid-config',
  detail: `The cluster already has ${KEYS_MAX} API keys.`,
  hint: 'Revoke unused API keys, and give tokens to end users.',
}

const storedKey = z.strictObject({
  id: keyId,
  hash: z.string().length(43),
  scram: z.strictObject({ sha256: z.string().length(86), sha512: z.string().length(171) }).optional(),
  name: keyName,
  grants: keyGrants,
  limits: storedLimits(whole),
  blocked: blockedSubjects.optional(),
  expiresAtMs: whole.optional(),
  createdAtMs: whole,
})

const createApiKey = defineCommand({
  kind: 'createApiKey',
  ...ACCESS_CHANGE,
  fields: { key: storedKey },
  apply({ key }, { access }) {
    if (access.key(key.id) !== undefined)
      return rejectWith({ code: 'internal', detail: `The API key id ${key.id} is taken.` })
    if (access.keyTable.byHash.size >= KEYS_MAX) return rejectWith(TOO_MANY_KEYS)
    const created = { ...key, revision: 1 }
    access.keyTable.put(created)
    return changed(created)
  },
})

const alterApiKey = defineCommand({
  kind: 'alterApiKey',
  ...ACCESS_CHANGE,
  fields: {
    id: keyId,
    ifRevision: whole.optional(),
    change: z
      .strictObject({
        name: keyName,
        grants: keyGrants,
        limits: storedLimits(whole.nullable()),
        blocked: blockedSubjects,
        expiresAtMs: whole.nullable(),
      })
      .partial(),
  },
  apply({ id, ifRevision, change }, { access, cluster }) {
    const key = access.key(id)
    if (key === undefined) return missing(id)
    const problem =
      revisionProblem(key, ifRevision) ?? (id === ANONYMOUS ? anonymousProblem(change) : undefined)
    if (problem !== undefined) return rejectWith(problem)
    const { expiresAtMs: expiresBefore, ...before } = key
    const expiresAtMs = change.expiresAtMs === undefined ? expiresBefore : change.expiresAtMs
    const limits = Object.entries({ ...key.limits, ...change.limits }).filter(([, limit]) => limit !== null)
    const altered: Key = {
      ...before,
      name: change.name ?? key.name,
      grants: change.grants ?? key.grants,
      limits: Object.fromEntries(limits) as Limits,
      ...(change.blocked && { blocked: change.blocked }),
      revision: Math.max(key.revision, cluster.skippedRevisions ?? 0) + 1,
      ...(typeof expiresAtMs === 'number' ? { expiresAtMs } : {}),
    }
    access.keyTable.put(altered)
    return changed(altered)
  },
})

const revokeApiKey = defineCommand({
  kind: 'revokeApiKey',
  ...ACCESS_CHANGE,
  fields: { id: keyId, ifRevision: whole.optional() },
  apply({ id, ifRevision }, { access }) {
    if (id === ANONYMOUS)
      return rejectWith({
        code: 'invalid-config',
        detail: 'The anonymous entry cannot be revoked.',
        hint: 'Remove its grants instead: PATCH it with {"grants":[]}.',
      })
    const key = access.key(id)
    if (key === undefined) return missing(id)
    const problem = revisionProblem(key, ifRevision)
    if (problem !== undefined) return rejectWith(problem)
    access.keyTable.delete(id)
    return changed(key)
  },
})

/** Restores a backup's keys in one command. A cluster requires credentials once it has a key, so it could refuse a second request. */
const restoreApiKeys = defineCommand({
  kind: 'restoreApiKeys',
  ...ACCESS_CHANGE,
  fields: { keys: z.array(storedKey.extend({ hash: storedKey.shape.hash.or(z.literal('')) })).readonly() },
  apply({ keys }, { access, cluster }) {
    // Skip the keys that are already stored. The entry for anonymous callers is stored only if an administrator has altered it.
    const added = keys.filter(({ id }) => access.keyTable.get(id) === undefined)
    const secret = added.filter(({ id }) => id !== ANONYMOUS)
    const hashes = new Set(
      secret.map(({ hash }) => hash).filter((hash) => hash !== '' && access.keyByHash(hash) === undefined),
    )
    if (hashes.size < secret.length || new Set(added.map(({ id }) => id)).size < added.length)
      return rejectWith({
        code: 'invalid-config',
        detail: 'An API key has no hash, or the same id or hash as another one.',
        hint: 'Send the API keys as you have received them.',
      })
    if (access.keyTable.byHash.size + secret.length > KEYS_MAX) return rejectWith(TOO_MANY_KEYS)
    const anonymous = added.find(({ id }) => id === ANONYMOUS)
    const problem =
      anonymous && anonymousProblem({ grants: anonymous.grants, expiresAtMs: anonymous.expiresAtMs })
    if (problem !== undefined) return rejectWith(problem)
    const revision = (cluster.skippedRevisions ?? 0) + 1
    for (const key of secret) access.keyTable.put({ ...key, revision })
    if (anonymous !== undefined)
      access.keyTable.put({
        ...access.key(ANONYMOUS)!,
        grants: anonymous.grants,
        limits: anonymous.limits,
        revision,
      })
    return doneWith({ keyIds: added.map(({ id }) => id) }, [{ kind: 'access-changed' }])
  },
})

export const KEY_COMMANDS = [createApiKey, alterApiKey, revokeApiKey, restoreApiKeys]

function anonymousProblem({
  name,
  grants = [],
  blocked = [],
  expiresAtMs,
}: KeyChange): CommandProblem | undefined {
  const isValid = grants.every((grant) => /^(?:read|produce):(?!_synod\.)/.test(grant))
  if (isValid && blocked.length === 0 && name === undefined && expiresAtMs === undefined) return undefined
  return {
    code: 'invalid-config',
    detail: 'The anonymous entry takes only limits, and read and produce grants for ordinary topics.',
    hint: 'Create an API key for anything else.',
  }
}

function revisionProblem({ id, revision }: Key, ifRevision: number | undefined): CommandProblem | undefined {
  if (ifRevision === undefined || ifRevision === revision) return undefined
  return { code: 'etag-mismatch', detail: `The API key ${id} has changed; its revision is ${revision}.` }
}

function missing(id: string): MetadataApplied {
  return rejectWith({
    code: 'not-found',
    detail: `There is no API key ${id}.`,
    hint: 'List the API keys with GET /v1/api-keys.',
  })
}

function changed(key: Key): MetadataApplied {
  return doneWith({ key }, [{ kind: 'access-changed' }])
}
