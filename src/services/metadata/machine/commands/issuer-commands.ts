import { z } from 'zod'
import { GRANTS_MAX } from '../../../access/grants.ts'
import { ALGORITHMS, BLOCKED_MAX, issuerConflict, RULES_MAX, type Issuer } from '../../../access/issuers.ts'
import { RULE_GRANT } from '../../../access/rules.ts'
import { doneWith, rejectWith, type CommandProblem, type MetadataApplied } from '../outcomes.ts'
import { defineCommand, FIELD } from './definition.ts'
import { ACCESS_CHANGE, storedLimits } from './key-commands.ts'

const grants = z.array(z.string().regex(RULE_GRANT)).max(GRANTS_MAX).readonly().optional()
const rule = z.strictObject({
  claim: z.string(),
  value: z.string().optional(),
  grants,
  within: grants,
  limits: storedLimits(FIELD.whole).optional(),
})
const common = {
  name: FIELD.issuerName,
  version: FIELD.issuerVersion,
  rules: z.array(rule).max(RULES_MAX).readonly(),
  blocked: z.array(z.string()).max(BLOCKED_MAX).readonly(),
  issuedAfterMs: FIELD.whole.optional(),
}
const storedIssuer = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('certificate'), ...common }),
  z.strictObject({
    kind: z.literal('jwt'),
    ...common,
    issuer: z.string(),
    audience: z.union([z.string(), z.array(z.string()).readonly()]),
    audienceClaim: z.string().optional(),
    subjectClaim: z.string().optional(),
    algorithms: z.array(z.enum(ALGORITHMS)).readonly(),
    jwks: z.strictObject({ keys: z.array(z.record(z.string(), z.string())).readonly() }).optional(),
    jwksUrl: z.string().optional(),
    ca: z.string().optional(),
    login: z
      .strictObject({
        clientId: z.string(),
        scope: z.string().optional(),
        parameters: z.record(z.string(), z.string()).optional(),
        useIdToken: z.boolean().optional(),
        authorizationUrl: z.string().optional(),
        tokenUrl: z.string().optional(),
      })
      .optional(),
  }),
])

const putIssuer = defineCommand({
  kind: 'putIssuer',
  ...ACCESS_CHANGE,
  fields: {
    issuer: storedIssuer,
    ifVersion: FIELD.issuerVersion.optional(),
    onlyCreates: z.boolean().optional(),
  },
  apply({ issuer, ifVersion, onlyCreates }, { access }) {
    const before = access.issuerTable.get(issuer.name)
    if (onlyCreates === true && before !== undefined)
      return rejectWith({ code: 'already-exists', detail: `The issuer '${issuer.name}' exists already.` })
    const others = access.issuers().filter((other) => other !== before)
    const problem = versionProblem(issuer.name, before, ifVersion) ?? issuerConflict(issuer, others)
    if (problem !== undefined) return rejectWith(problem)
    access.issuerTable.put(issuer)
    return changed(issuer, before === undefined)
  },
})

const deleteIssuer = defineCommand({
  kind: 'deleteIssuer',
  ...ACCESS_CHANGE,
  fields: { name: FIELD.issuerName, ifVersion: FIELD.issuerVersion.optional() },
  apply({ name, ifVersion }, { access }) {
    const issuer = access.issuerTable.get(name)
    if (issuer === undefined)
      return rejectWith({
        code: 'not-found',
        detail: `There is no issuer '${name}'.`,
        hint: 'List the issuers with GET /v1/issuers.',
      })
    const problem = versionProblem(name, issuer, ifVersion)
    if (problem !== undefined) return rejectWith(problem)
    access.issuerTable.delete(name)
    return changed(issuer, false)
  },
})

export const ISSUER_COMMANDS = [putIssuer, deleteIssuer]

function versionProblem(
  name: string,
  issuer: Issuer | undefined,
  ifVersion?: string,
): CommandProblem | undefined {
  if (ifVersion === undefined || ifVersion === issuer?.version) return undefined
  return { code: 'etag-mismatch', detail: `The issuer '${name}' has changed.` }
}

function changed(issuer: Issuer, created: boolean): MetadataApplied {
  return doneWith({ created, issuer }, [{ kind: 'access-changed' }])
}
