// Makes the whole plan, and only then carries it out.
import { parse } from 'node:path'
import type { Schemas } from 'synod-client/api'
import { stringifyJson } from 'synod-client/internal/exact-json'
import { sh } from '../../base/codec/shell-word.ts'
import { listText, plural } from '../../base/display/words.ts'
import { mapConcurrently } from '../../base/collections.ts'
import { ANONYMOUS } from '../../services/access/principal.ts'
import { permits } from '../../services/access/requirements.ts'
import { whichCluster } from '../client/calls.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { confirmationNeeded } from '../client/deletions.ts'
import { warnIfBehind, warnOfEndedWork } from '../client/owned-work.ts'
import { EXIT, CommandError } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { namesText, printable } from '../process/text.ts'
import { issuerSteps, keySteps } from './access-steps.ts'
import { DeclarationFile } from './file.ts'
import { declarationShape, type Declaration, type Section } from './schema.ts'
import { stepText, stepTitle, type PlannedStep, type Planning, type PlanOptions } from './step.ts'
import { topicSteps } from './topic-steps.ts'
import { FileInventory } from './inventory.ts'
import { READS_AT_ONCE } from './state.ts'

export interface ApplyOptions extends PlanOptions {
  readonly cluster: ClusterClient
  readonly json?: boolean
  readonly dryRun?: boolean
  readonly yes?: boolean
}

/** The fields of a step's response that the user must learn. */
type Outcome = Partial<Pick<Schemas['CreatedApiKey'], 'secret' | 'ended' | 'brokersBehind'>>

/** Resolves with the secrets of the API keys that it has created, by name. */
export async function applyFile(
  name: string,
  options: ApplyOptions,
  output: Output,
): Promise<Section<string>> {
  const { cluster, json, dryRun = false } = options
  const file = new DeclarationFile(name)
  const caller = await dataOf(cluster.api.GET('/v1/whoami'))
  const declaration = file.read(await declarationShape(cluster))
  const inventory = await FileInventory.read(cluster, declaration.name ?? defaultName(name), declaration.keep)
  const planning: Planning = { ...options, caller, file, inventory, notes: [] }
  const { steps, firstAdmin } = await plan(planning, declaration)
  await mapConcurrently(steps, READS_AT_ONCE, (step) => checkStep(step, planning))
  file.throwFaults()
  const risky = steps.filter(({ losses }) => losses !== undefined)
  const isUnconfirmed = risky.length > 0 && options.yes !== true
  const isShownOnly = dryRun || isUnconfirmed
  const reported: object[] = []
  const apiKeys: Record<string, string> = {}
  const report = (step: PlannedStep, secret?: string): void => {
    const { run: _run, check: _check, path: _path, takes: _takes, ...fields } = step
    reported.push({ ...fields, secret: options.showSecrets ? secret : undefined })
    if (json !== true) output.line(stepText(step) + secretText(step, secret, options))
  }
  try {
    let current = cluster
    for (const step of steps) {
      const outcome = isShownOnly ? {} : await runStep(step, current, file, reported.length)
      const { secret, ended, brokersBehind = [] } = outcome
      report(step, secret)
      if (step.kind === 'api-key' && secret !== undefined) apiKeys[step.name] = secret
      warnOfEndedWork(ended, ownerOf(step), output)
      warnIfBehind({ brokersBehind }, 'does not apply the change yet', output)
      if (step === firstAdmin)
        current = cluster.at(cluster.urls, { ...cluster.credentials, key: () => secret })
    }
    if (!isShownOnly) await saveInventory(planning, steps, current)
  } finally {
    // Also after a failure, because the steps before it may have created secrets.
    const applied = !isShownOnly && reported.length === steps.length
    if (json === true) output.line(stringifyJson({ applied, steps: reported }))
  }
  if (firstAdmin !== undefined && !isShownOnly)
    planning.notes.push(
      `The cluster now needs credentials. For the next run, set SYNOD_API_KEY to the secret of ${firstAdmin.name}.`,
    )
  if (inventory.spared.size > 0)
    planning.notes.push(
      `--prune keeps what the file lists below keep: ${namesText([...inventory.spared])}. To delete it, remove it there.`,
    )
  for (const note of new Set(planning.notes)) output.note(printable(note))
  if (isUnconfirmed && !dryRun) {
    const what = risky.map(
      (step) =>
        `${step.action === 'delete' ? '' : step.kind === 'topic' ? 'records of ' : 'the grants of '}${stepTitle(step)}`,
    )
    throw await confirmationNeeded(cluster, `delete ${namesText(what)}`, [])
  }
  if (json !== true)
    output.line(
      summaryText(steps, await whichCluster(cluster), name, dryRun) +
        (isUnconfirmed ? ' That needs --yes.' : ''),
    )
  return apiKeys
}

function defaultName(file: string): string {
  return parse(file)
    .name.replaceAll(/^\W|[^\w.-]/g, '_')
    .slice(0, 64)
}

async function checkStep({ check, path }: PlannedStep, { cluster, file }: Planning): Promise<void> {
  try {
    if (!file.hasFaultIn(path)) await check?.(cluster.with({ isRepeatable: true }))
  } catch (error) {
    if (!(error instanceof CommandError) || error.exitCode !== EXIT.refused) throw error
    file.fault(path, error.message, error.hint ?? '')
  }
}

/** This comes last, so that a run which has failed halfway leaves the next one the same fields to reset. */
async function saveInventory(
  { inventory, caller, notes }: Planning,
  steps: readonly PlannedStep[],
  cluster: ClusterClient,
) {
  const deleted = new Set(
    steps.flatMap(({ action, kind, name }) => (action === 'delete' && kind === 'topic' ? name : [])),
  )
  const mayManage = (topic: string) => !deleted.has(topic) && permits(caller.grants, 'manage', { topic })
  notes.push(...(await inventory.save(cluster.with({ isRepeatable: true }), mayManage)))
}

function summaryText(steps: readonly PlannedStep[], where: string, name: string, isDryRun: boolean): string {
  if (steps.length === 0) return `Nothing to do: ${where} matches ${name}.`
  const done = isDryRun ? 'A dry run, so nothing has changed. It would' : 'Done:'
  return `\n${done} ${countsText(steps, isDryRun)} in ${where}.`
}

/** Deletions come last, so that nothing is lost if another step fails. */
async function plan(planning: Planning, { topics, issuers, apiKeys }: Declaration) {
  const all = [
    ...(topics === undefined ? [] : await topicSteps(planning, topics)),
    ...(apiKeys === undefined ? [] : await keySteps(planning, apiKeys)),
    ...(issuers === undefined ? [] : await issuerSteps(planning, issuers)),
  ]
  // The first credentials close an open cluster, also to this command, and stop the work of anonymous callers. So an administrator's
  // key is created first, and makes all other changes.
  const closing = planning.caller.principal === ANONYMOUS ? all.filter(createsCredentials) : []
  const firstAdmin = closing.find(
    ({ kind, name }) => kind === 'api-key' && apiKeys![name]!.grants.includes('admin'),
  )
  if (closing.length > 0 && firstAdmin === undefined)
    planning.file.fault(
      closing[0]!.path,
      'The cluster is open. After this, it would ask for credentials, and you have none.',
      'Add an API key with the grant admin, or use the cluster secret with --data or --config.',
    )
  const rank = (step: PlannedStep) => (step === firstAdmin ? 0 : step.action === 'delete' ? 2 : 1)
  return { steps: all.toSorted((a, b) => rank(a) - rank(b)), firstAdmin }
}

function createsCredentials({ action, kind }: PlannedStep): boolean {
  return action === 'create' && (kind === 'api-key' || kind === 'issuer')
}

async function runStep(
  step: PlannedStep,
  cluster: ClusterClient,
  file: DeclarationFile,
  doneCount: number,
): Promise<Outcome> {
  try {
    return (await step.run(cluster)) as Outcome
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    const state = `${doneCount === 0 ? 'No step' : plural(doneCount, 'step')} came before it. To continue, apply the file again.`
    throw new CommandError(
      error.exitCode,
      `${file.placeOf(step.path)}: Could not ${step.action} ${stepTitle(step)}. ${error.message}`,
      { hint: [error.hint ?? [], state].flat().join('\n'), cause: error },
    )
  }
}

function ownerOf({ kind, name, id, action }: PlannedStep): string {
  if (action === 'create' || id === ANONYMOUS) return ANONYMOUS
  return kind === 'issuer' ? `issuer:${name}` : `api-key:${id}`
}

function secretText(
  { topic = '', name }: PlannedStep,
  secret: string | undefined,
  { showSecrets }: PlanOptions,
) {
  if (secret === undefined) return ''
  return showSecrets
    ? `\n    Its secret, which is not shown again: ${secret}`
    : sh`\n    To get a secret for its receiver: synod webhook rotate ${topic} ${name}`
}

function countsText(steps: readonly PlannedStep[], isFuture: boolean): string {
  const counts = (['create', 'change', 'delete'] as const).flatMap((action) => {
    const count = steps.filter((step) => step.action === action).length
    return count === 0 ? [] : `${action}${isFuture ? '' : 'd'} ${count}`
  })
  return listText(counts)
}
