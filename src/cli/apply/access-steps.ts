// Compares the issuers and API keys of the file with those of the cluster.
import type { Schemas } from 'synod-client/api'
import { sh } from '../../base/codec/shell-word.ts'
import { ALGORITHMS, issuerConflict, JWK_MEMBERS, type IssuerSpec } from '../../services/access/issuers.ts'
import { KEYS_MAX } from '../../services/access/keys.ts'
import { ANONYMOUS } from '../../services/access/principal.ts'
import { ruleProblem } from '../../services/access/rule-check.ts'
import { listApiKeys } from '../client/calls.ts'
import { dataOf } from '../client/cluster-client.ts'
import { ownedText, ownedWorkOf } from '../client/owned-work.ts'
import type { EntryPath } from './file.ts'
import type { DeclaredKey, Section } from './schema.ts'
import { areAlike, existingIssuers, isExpired, without } from './state.ts'
import { fieldChanges, hasRight, ONLY_NEW, type PlannedStep, type Planning } from './step.ts'
import { checkTotal } from './room.ts'

type IssuerBody = Schemas['IssuerSpec']

const ISSUER = '/v1/issuers/{issuer}'
const KEY = '/v1/api-keys/{apiKey}'
/** These fields say together where an issuer's keys come from, and some exclude each other. */
const KEY_SOURCES = ['jwks', 'jwksUrl', 'ca']

export async function issuerSteps(planning: Planning, issuers: Section<IssuerBody>): Promise<PlannedStep[]> {
  const { cluster, file, caller, notes } = planning
  if (!hasRight(planning, ['issuers'], 'admin')) return []
  const existing = await existingIssuers(cluster)
  // The issuers as each step will find them. Pruned ones are among them, because deletions come last.
  let planned = [...existing].map(([name, issuer]) => ({ ...(issuer as IssuerSpec), name }))
  const steps = file.entries(['issuers'], issuers).flatMap(([name, declared, path]): PlannedStep[] => {
    const before = existing.get(name)
    const body = withUndeclared(planning, name, declared, before)
    const wanted = asStored(body, before)
    checkIssuer(planning, path, wanted)
    const changes = before === undefined ? fieldChanges({}, body) : fieldChanges(before, wanted)
    if (changes.length === 0) return []
    const others = planned.filter((other) => other.name !== name)
    const conflict = file.hasFaultIn(path) ? undefined : issuerConflict(wanted as IssuerSpec, others)
    if (conflict === undefined) planned = [...others, { ...(wanted as IssuerSpec), name }]
    else file.fault(path, conflict.detail, conflict.hint)
    const request = { params: { path: { issuer: name } }, headers: before ? {} : ONLY_NEW, body }
    const action = before === undefined ? 'create' : 'change'
    const check: PlannedStep['run'] = ({ api }) =>
      api.POST(`${ISSUER}/check`, { params: request.params, body })
    return [
      {
        action,
        kind: 'issuer',
        name,
        path,
        changes,
        check,
        run: ({ api }) => dataOf(api.PUT(ISSUER, request)),
      },
    ]
  })
  for (const [name, { kind }] of planning.prune === true ? existing : []) {
    if (Object.hasOwn(issuers, name)) continue
    if (caller.principal.startsWith(kind === 'jwt' ? `jwt:${name}/` : 'certificate:'))
      notes.push(`--prune keeps the issuer ${name}, because you are using it.`)
    else if (planning.inventory.giveUp({ kind: 'issuer', name }))
      steps.push({
        action: 'delete',
        kind: 'issuer',
        name,
        path: ['issuers'],
        losses: await endedWork(planning, `issuer:${name}`),
        run: ({ api }) => dataOf(api.DELETE(ISSUER, { params: { path: { issuer: name } } })),
      })
  }
  return steps
}

/**
 * Adds what others have set, because a PUT replaces the whole issuer. The file owns only those values of `blocked` and `issuedAfter` that
 * it has given itself, so it never lets in someone whom an operator has shut out.
 */
function withUndeclared(
  { inventory }: Planning,
  name: string,
  declared: IssuerBody,
  before: IssuerBody | undefined,
): IssuerBody {
  const { blocked = [], issuedAfter, ...fields } = declared
  const isDropped = inventory.declare({ kind: 'issuer', name }, [
    ...Object.keys(fields),
    ...blockFields(blocked),
    ...(issuedAfter === undefined ? [] : [`issuedAfter=${issuedAfter}`]),
  ])
  if (before?.kind !== declared.kind) return declared
  const hasOwnKeys = declared.issuer !== before.issuer || KEY_SOURCES.some((field) => field in declared)
  const kept = without(before, [...Object.keys(before).filter(isDropped), ...(hasOwnKeys ? KEY_SOURCES : [])])
  const times = [issuedAfter, isDropped(`issuedAfter=${before.issuedAfter}`) ? undefined : before.issuedAfter]
  return {
    ...kept,
    ...fields,
    blocked: blockedAfter(before.blocked, blocked, isDropped),
    issuedAfter: times
      .filter((time) => time !== undefined)
      .sort()
      .at(-1),
  } as IssuerBody
}

/** The inventory has a field for each subject that the file blocks. */
function blockFields(subjects: readonly string[] = []): string[] {
  return subjects.map((subject) => `blocked=${subject}`)
}

/** Adds the declared blocks, and lifts only those that the file has declared before. */
function blockedAfter(
  before: readonly string[] | undefined,
  declared: readonly string[],
  isDropped: (field: string) => boolean,
): string[] {
  const kept = before?.filter((subject) => !blockFields([subject]).some(isDropped)) ?? []
  return [...new Set([...kept, ...declared])]
}

/** An issuer as a broker shows it after storing it. The broker discovers the login's URLs, and drops the unused members of keys. */
function asStored(body: IssuerBody, before: IssuerBody | undefined): IssuerBody {
  const { kind, blocked = [], algorithms = [...ALGORITHMS], login, jwks } = body
  const rules = body.rules.map(({ value, ...rule }) =>
    value === undefined ? rule : { ...rule, value: value === null ? null : `${value as string}` },
  )
  if (kind === 'certificate') return { ...body, rules, blocked } as IssuerBody
  const { authorizationUrl, tokenUrl } = before?.login ?? {}
  const keys = jwks?.keys.map(
    (key) => before?.jwks?.keys.find((old) => JWK_MEMBERS.every((name) => old[name] === key[name])) ?? key,
  )
  const filled = { login: login && { authorizationUrl, tokenUrl, ...login }, jwks: keys && { keys } }
  return { ...body, rules, blocked, algorithms, ...filled } as IssuerBody
}

function checkIssuer({ file }: Planning, path: EntryPath, issuer: IssuerBody): void {
  if (issuer.kind === 'jwt' && (issuer.issuer === undefined || issuer.audience === undefined))
    file.fault(
      path,
      'An issuer of JWTs needs issuer and audience.',
      'Set them to the claims iss and aud of its JWTs.',
    )
  for (const [index, rule] of issuer.rules.entries()) {
    const [what, hint] =
      rule.value === null
        ? ['has an empty value, which would match everyone', 'Put the value in quotes if it begins with #.']
        : (ruleProblem(rule as IssuerSpec['rules'][number], issuer as IssuerSpec) ?? [])
    if (hint !== undefined) file.fault([...path, 'rules', index], `The rule ${what}.`, hint)
  }
}

export async function keySteps(planning: Planning, keys: Section<DeclaredKey>): Promise<PlannedStep[]> {
  const { cluster, file, caller, notes } = planning
  if (!hasRight(planning, ['apiKeys'], 'admin')) return []
  const existing = await listApiKeys(cluster)
  const isOwn = ({ id }: Schemas['ApiKey']) => caller.principal === `api-key:${id}`
  const steps = file.entries(['apiKeys'], keys).flatMap(([name, declared, path]): PlannedStep[] => {
    const isDropped = planning.inventory.declare({ kind: 'api-key', name }, [
      ...Object.keys(declared.limits ?? {}),
      ...blockFields(declared.blocked),
    ])
    const named = existing.filter((key) => (name === ANONYMOUS ? key.id : key.name) === name)
    // An expired key counts only if there is no other, so that a key is never created twice.
    const current = named.every(isExpired) ? named : named.filter((key) => !isExpired(key))
    if (current.length === 0) return keyCreation(planning, name, declared, path)
    if (!areAlike(current))
      file.fault(
        path,
        `${current.length} API keys with different rights have the name ${name}.`,
        sh`Rename or revoke all but one. To see them: synod api-key list`,
      )
    if (current.some(isOwn) && !declared.grants.includes('admin'))
      file.fault(
        [...path, 'grants'],
        'This would take admin away from the API key that you are using.',
        'Apply the file with another one.',
      )
    return current.flatMap((key) => keyChange(key, declared, path, isDropped))
  })
  const added = steps.filter(({ action }) => action === 'create')
  const left = KEYS_MAX - existing.filter(({ id }) => id !== ANONYMOUS).length
  checkTotal(planning, ['apiKeys'], [added.length], { unit: 'API key', left, of: 'cluster' })
  for (const key of planning.prune === true ? existing : []) {
    const { id, name } = key
    if (Object.hasOwn(keys, name)) continue
    if (isOwn(key)) notes.push(`--prune keeps the API key ${name}, because you are using it.`)
    if (isOwn(key) || !planning.inventory.giveUp({ kind: 'api-key', name })) continue
    if (id === ANONYMOUS)
      steps.push(
        ...keyChange(key, { grants: [] }, ['apiKeys'], () => false).map((step) => ({ ...step, losses: [] })),
      )
    else
      steps.push({
        action: 'delete',
        kind: 'api-key',
        name,
        id,
        path: ['apiKeys'],
        losses: await endedWork(planning, `api-key:${id}`),
        run: ({ api }) => dataOf(api.DELETE(KEY, { params: { path: { apiKey: id } } })),
      })
  }
  return steps
}

function keyCreation(
  { showSecrets, notes, file }: Planning,
  name: string,
  declared: DeclaredKey,
  path: EntryPath,
): PlannedStep[] {
  if (Date.parse(declared.expiresAt ?? '') <= Date.now())
    file.fault(
      [...path, 'expiresAt'],
      'This time has passed.',
      'Choose a later one, or remove the API key from the file.',
    )
  if (!showSecrets) {
    notes.push(
      sh`The API key ${name} is missing. Create it, and apply the file again: synod api-key create ${name} ${declared.grants.flatMap((grant) => ['--grant', grant])}`,
    )
    return []
  }
  const run: PlannedStep['run'] = ({ api }) =>
    dataOf(api.POST('/v1/api-keys', { body: { name, ...declared } }))
  return [{ action: 'create', kind: 'api-key', name, path, changes: fieldChanges({}, declared), run }]
}

/** A key keeps its expiry if the file has none, so that a temporary key never becomes a lasting one by omission. */
function keyChange(
  key: Schemas['ApiKey'],
  { blocked = [], ...entry }: DeclaredKey,
  path: EntryPath,
  isDropped: (field: string) => boolean,
): PlannedStep[] {
  // A cluster begins with limits for anonymous callers, which protect it.
  const dropped = key.id === ANONYMOUS ? [] : Object.keys(key.limits).filter(isDropped)
  const declared = { ...entry, limits: { ...without(key.limits, dropped), ...entry.limits } }
  const compared = ({ grants, limits, expiresAt = key.expiresAt }: DeclaredKey) => ({
    grants: [...new Set(grants)].sort(),
    limits: limits ?? {},
    expiresAt,
  })
  const blocks = fieldChanges(
    { blocked: key.blocked ?? [] },
    { blocked: blockedAfter(key.blocked, blocked, isDropped) },
  )
  const changes = [...fieldChanges(compared(key), compared(declared)), ...blocks]
  if (changes.length === 0) return []
  const removed = Object.fromEntries(dropped.map((name) => [name, null]))
  const request = {
    params: { path: { apiKey: key.id } },
    body: { ...declared, limits: { ...removed, ...entry.limits } },
  }
  const run: PlannedStep['run'] = async ({ api }) => {
    if (blocks.length === 0) return dataOf(api.PATCH(KEY, request))
    // The request replaces the whole list, so it must include the blocks that were added since the plan was made.
    const { data, response } = await api.GET(KEY, { params: request.params })
    const body = { ...request.body, blocked: blockedAfter(data!.blocked, blocked, isDropped) }
    return dataOf(
      api.PATCH(KEY, { ...request, body, headers: { 'if-match': response.headers.get('etag') ?? '*' } }),
    )
  }
  return [{ action: 'change', kind: 'api-key', name: key.name, id: key.id, path, changes, run }]
}

async function endedWork({ cluster }: Planning, owner: string): Promise<string[]> {
  const text = ownedText(await ownedWorkOf(cluster, owner))
  return text === '' ? [] : [`This stops ${text}.`]
}
