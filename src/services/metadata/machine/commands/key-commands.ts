import { KEYS_MAX, type Key, type KeyChange } from '../../../access/keys.ts'
import { ANONYMOUS, CLUSTER_SECRET, type Author, type Limits } from '../../../access/principal.ts'
import { permits, type Requirement } from '../../../access/requirements.ts'
import type { Command, CommandOf } from '../commands.ts'
import { refused, type MetadataApplied, type Problem } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import type { AccessTable } from '../tables/access-table.ts'
import { deleteIssuer, putIssuer } from './issuer-commands.ts'

/** A command that a client can request. */
type ClientCommand = Command extends infer Each
  ? Each extends object
    ? 'by' extends keyof Each
      ? Each
      : never
    : never
  : never

const REQUIRED: Readonly<Record<ClientCommand['kind'], Requirement>> = {
  createTopic: 'manage',
  alterTopic: 'manage',
  deleteTopic: 'manage',
  startOperation: 'operate',
  cancelOperation: 'operate',
  activateBroker: 'operate',
  raiseLevel: 'operate',
  renameCluster: 'admin',
  createKey: 'admin',
  alterKey: 'admin',
  revokeKey: 'admin',
  putIssuer: 'admin',
  deleteIssuer: 'admin',
}

/**
 * Checks the author of a command against the keys at the command's slot. The broker that accepted the request may not
 * have learned of a revocation yet, and a revoked administrator could otherwise create a new key through it. Commands
 * of the brokers themselves have no author.
 */
export function authorProblem(command: Command, access: AccessTable): Problem | undefined {
  if (!('by' in command) || command.by === undefined) return undefined
  const topic = 'name' in command ? command.name : undefined
  if (isAllowed(command.by, REQUIRED[command.kind], topic, access)) return undefined
  if (command.by.issuer !== undefined && access.issuer(command.by.issuer.name) !== undefined)
    return {
      code: 'replica-behind',
      detail: `The issuer '${command.by.issuer.name}' changed while the request was under way.`,
      hint: 'Send the request again, so that the new rules apply.',
    }
  if (command.by.principal === ANONYMOUS)
    return {
      code: 'unauthenticated',
      detail: 'The cluster has a key or an issuer by now, so the request needs credentials.',
    }
  return {
    code: 'forbidden',
    detail: 'The credentials of the request were revoked or restricted in the meantime.',
  }
}

/** Expiry is not checked, because apply has no clock. */
function isAllowed(
  by: Author,
  requirement: Requirement,
  topic: string | undefined,
  access: AccessTable,
): boolean {
  if (by.principal === CLUSTER_SECRET) return true
  // Commands do not carry claims. The broker's decision holds as long as the rules that it used are unchanged.
  if (by.issuer !== undefined) return access.issuer(by.issuer.name)?.version === by.issuer.version
  if (by.keyId === undefined) return access.isEmpty
  return permits(access.key(by.keyId)?.grants ?? [], requirement, { topic })
}

export const ACCESS_HANDLERS = { createKey, alterKey, revokeKey, putIssuer, deleteIssuer }

function createKey({ key }: CommandOf<'createKey'>, { access }: Tables): MetadataApplied {
  if (access.key(key.id) !== undefined)
    return refused({ code: 'internal', detail: `The key id ${key.id} is taken.` })
  if (access.keyCount >= KEYS_MAX)
    return refused({
      code: 'invalid-config',
      detail: `The cluster already has ${KEYS_MAX} keys.`,
      hint: 'Revoke unused keys, and give tokens to end users.',
    })
  const created = { ...key, revision: 1 }
  access.putKey(created)
  return changed(created)
}

function alterKey({ id, ifRevision, change }: CommandOf<'alterKey'>, { access }: Tables): MetadataApplied {
  const key = access.key(id)
  if (key === undefined) return missing(id)
  const problem =
    revisionProblem(key, ifRevision) ?? (id === ANONYMOUS ? anonymousProblem(change) : undefined)
  if (problem !== undefined) return refused(problem)
  const { expiresAtMs: expiresBefore, ...before } = key
  const expiresAtMs = change.expiresAtMs === undefined ? expiresBefore : change.expiresAtMs
  const limits = Object.entries({ ...key.limits, ...change.limits }).filter(([, limit]) => limit !== null)
  const altered: Key = {
    ...before,
    name: change.name ?? key.name,
    grants: change.grants ?? key.grants,
    limits: Object.fromEntries(limits) as Limits,
    revision: key.revision + 1,
    ...(typeof expiresAtMs === 'number' ? { expiresAtMs } : {}),
  }
  access.putKey(altered)
  return changed(altered)
}

function revokeKey({ id, ifRevision }: CommandOf<'revokeKey'>, { access }: Tables): MetadataApplied {
  if (id === ANONYMOUS)
    return refused({
      code: 'invalid-config',
      detail: 'The anonymous entry cannot be revoked.',
      hint: 'Remove its grants instead: PATCH it with {"grants":[]}.',
    })
  const key = access.key(id)
  if (key === undefined) return missing(id)
  const problem = revisionProblem(key, ifRevision)
  if (problem !== undefined) return refused(problem)
  access.deleteKey(key)
  return changed(key)
}

function anonymousProblem({ name, grants = [], expiresAtMs }: KeyChange): Problem | undefined {
  const isValid = grants.every((grant) => /^(?:read|produce):(?!_synod\.)/.test(grant))
  if (isValid && name === undefined && expiresAtMs === undefined) return undefined
  return {
    code: 'invalid-config',
    detail: 'The anonymous entry takes only limits, and read and produce grants for ordinary topics.',
    hint: 'Create a key for anything else.',
  }
}

function revisionProblem({ id, revision }: Key, ifRevision: number | undefined): Problem | undefined {
  if (ifRevision === undefined || ifRevision === revision) return undefined
  return { code: 'etag-mismatch', detail: `The key ${id} has changed; its revision is ${revision}.` }
}

function missing(id: string): MetadataApplied {
  return refused({
    code: 'not-found',
    detail: `There is no key ${id}.`,
    hint: 'List the keys with GET /v1/keys.',
  })
}

function changed(key: Key): MetadataApplied {
  return { outcome: { kind: 'key', key }, events: [{ kind: 'access-changed' }] }
}
