import { ISSUERS_MAX, type Issuer } from '../../../access/issuers.ts'
import type { CommandOf } from '../commands.ts'
import { refused, type MetadataApplied, type Problem } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'

export function putIssuer(
  { issuer, ifVersion }: CommandOf<'putIssuer'>,
  { access }: Tables,
): MetadataApplied {
  const before = access.issuer(issuer.name)
  const others = access.issuers().filter((other) => other !== before)
  const problem = versionProblem(issuer.name, before, ifVersion) ?? conflict(issuer, others)
  if (problem !== undefined) return refused(problem)
  access.putIssuer(issuer)
  return changed(issuer, before === undefined)
}

export function deleteIssuer(
  { name, ifVersion }: CommandOf<'deleteIssuer'>,
  { access }: Tables,
): MetadataApplied {
  const issuer = access.issuer(name)
  if (issuer === undefined)
    return refused({
      code: 'not-found',
      detail: `There is no issuer '${name}'.`,
      hint: 'List the issuers with GET /v1/issuers.',
    })
  const problem = versionProblem(name, issuer, ifVersion)
  if (problem !== undefined) return refused(problem)
  access.deleteIssuer(name)
  return changed(issuer, false)
}

/** A credential must select exactly one issuer. */
function conflict(issuer: Issuer, others: readonly Issuer[]): Problem | undefined {
  const accepted = (each: Issuer) =>
    each.kind === 'jwt' ? `the JWTs of ${each.issuer}` : 'client certificates'
  const twin = others.find((other) => accepted(other) === accepted(issuer))
  if (twin !== undefined)
    return {
      code: 'invalid-config',
      detail: `The issuer '${twin.name}' already accepts ${accepted(twin)}.`,
      hint: 'Add your rules to that issuer.',
    }
  if (others.length < ISSUERS_MAX) return undefined
  return {
    code: 'invalid-config',
    detail: `The cluster already has ${ISSUERS_MAX} issuers.`,
    hint: 'Remove one that is no longer used.',
  }
}

function versionProblem(name: string, issuer: Issuer | undefined, ifVersion?: string): Problem | undefined {
  if (ifVersion === undefined || ifVersion === issuer?.version) return undefined
  return { code: 'etag-mismatch', detail: `The issuer '${name}' has changed.` }
}

function changed(issuer: Issuer, isNew: boolean): MetadataApplied {
  return { outcome: { kind: 'issuer', issuer, isNew }, events: [{ kind: 'access-changed' }] }
}
