// Compares the groups, webhooks and recurring schedules of one topic with those of the file.
import { isUtf8 } from 'node:buffer'
import { randomUUID } from 'node:crypto'
import type { Schemas } from 'synod-client/api'
import { stringifyJson } from 'synod-client/internal/exact-json'
import { hasJsonSyntax } from '../../base/codec/json-syntax.ts'
import { permits } from '../../services/access/requirements.ts'
import { isWebhookGroup, webhookGroup } from '../../services/groups/port/name.ts'
import {
  defaultGroupConfig,
  groupConfigProblem,
  type GroupConfig,
} from '../../services/groups/port/settings.ts'
import { parseSelection } from '../../services/log/port/selection.ts'
import { isReceiverUrl, WEBHOOK_SECRET } from '../../services/metadata/port/webhook.ts'
import { nextTurn } from '../../services/schedules/port/cron.ts'
import { dataOf, given } from '../client/cluster-client.ts'
import { unfinishedText } from '../client/deletions.ts'
import type { EntryPath } from './file.ts'
import type { DeclaredSchedule, DeclaredTopic } from './schema.ts'
import {
  existingGroups,
  existingSchedules,
  parseExactJson,
  sectionOf,
  WEBHOOK_DEFAULTS,
  withSettings,
  type ExistingGroup,
} from './state.ts'
import {
  fieldChanges,
  hasRight,
  ONLY_NEW,
  settingsChange,
  type FieldChange,
  type PlannedStep,
  type Planning,
} from './step.ts'
import { checkScheduledRecord, checkStart, type FutureTopic } from './future-topic.ts'

export interface TopicPlanning extends Planning {
  readonly topic: string
  readonly declared: DeclaredTopic
  readonly path: EntryPath
  readonly isNew: boolean
  readonly future: FutureTopic
  readonly hasNewSchema: boolean
  /** Whether a topic can be a dead-letter topic, before and after the run. A value is undefined if the topic does not exist then. */
  readonly takesDeadLetters: (topic: string) => Record<'now' | 'later', boolean | undefined>
}

const GROUP = '/v1/topics/{topic}/groups/{group}'
const WEBHOOK = '/v1/topics/{topic}/webhooks/{webhook}'
const SCHEDULE = '/v1/topics/{topic}/schedules/{schedule}'

export async function groupSteps(planning: TopicPlanning): Promise<PlannedStep[]> {
  const { cluster, file, topic, declared, isNew } = planning
  const section = [...planning.path, 'groups']
  const entries = file.entries(section, declared.groups).filter(([group, , path]) => {
    if (!isWebhookGroup(group)) return hasRight(planning, path, 'see-group', { topic, group })
    file.fault(path, 'This group belongs to a webhook.', 'Move its config to the entry below webhooks.')
    return false
  })
  const existing = await existingGroups(cluster, topic, isNew ? [] : entries.map(([name]) => name))
  const steps = entries.flatMap(([name, spec, path]): PlannedStep[] => {
    const before = existing.get(name)
    const mode = before?.mode ?? spec.mode ?? 'ordered'
    const { config, changes } = groupChange(
      planning,
      {
        path,
        isDropped: planning.inventory.declare({ kind: 'group', topic, name }, Object.keys(spec.config ?? {})),
      },
      { mode, ...spec },
      before,
      defaultGroupConfig(mode),
    )
    const [params, step] = [{ path: { topic, group: name } }, { kind: 'group', topic, name, path } as const]
    if (before === undefined) {
      hasRight(planning, path, 'create-group', { topic, group: name })
      if (spec.selection !== undefined) hasRight(planning, path, 'read', { topic })
      const run: PlannedStep['run'] = ({ api }) =>
        dataOf(api.PUT(GROUP, { params, headers: ONLY_NEW, body: spec }))
      const check = startCheck(planning, name, spec.from)
      return [
        { ...step, action: 'create', changes: fieldChanges({}, spec), takes: { groups: 1 }, check, run },
      ]
    }
    if (changes.length === 0) return []
    const copiesLetters = typeof spec.config?.deadLetterTopic === 'string'
    hasRight(planning, path, copiesLetters ? 'send-out' : 'manage', { topic })
    return [
      {
        ...step,
        action: 'change',
        changes,
        run: ({ api }) => dataOf(api.PATCH(GROUP, { params, body: { config } })),
      },
    ]
  })
  if (!isPruned(planning, declared.groups) || !hasRight(planning, section, 'send-out', { topic }))
    return steps
  for (const name of prunedNames(planning, 'group', await existingGroups(cluster, topic)))
    steps.push({
      action: 'delete',
      kind: 'group',
      topic,
      name,
      path: section,
      losses: [await unfinishedText(cluster, { topic, name })],
      run: ({ api }) => api.DELETE(GROUP, { params: { path: { topic, group: name } } }),
    })
  return steps
}

/** Has a broker check the offsets or the cursor in `from`. `checkStart` covers the partitions that do not exist yet. */
function startCheck(
  { topic, isNew, future }: TopicPlanning,
  group: string,
  from: string | undefined,
): PlannedStep['run'] {
  return async ({ api }) => {
    if (from === undefined || isNew) return
    const body = { from, partitions: future.partitionCount }
    await api.POST(`${GROUP}/check-start`, { params: { path: { topic, group } }, body })
  }
}

/** Checks the group of a worker or a webhook as a broker would, and returns the settings that must change. */
function groupChange(
  planning: TopicPlanning,
  { path, isDropped }: { path: EntryPath; isDropped: (setting: string) => boolean },
  spec: ExistingGroup & { readonly from?: string | undefined },
  before: ExistingGroup | undefined,
  defaults: GroupConfig,
) {
  const { file, topic } = planning
  if (before === undefined && spec.from !== undefined)
    checkStart(planning, spec.from, [...path, 'from'], planning.future)
  const selected = file.attempt([...path, 'selection'], () => ({
    selection: parseSelection(spec.selection ?? {}),
  }))
  const fixed = { mode: spec.mode, selection: (selected ?? before)?.selection }
  for (const field of ['mode', 'selection'] as const)
    if (before !== undefined && stringifyJson(before[field] ?? null) !== stringifyJson(fixed[field] ?? null))
      file.fault(
        [...path, field],
        `The ${field} is ${stringifyJson(before[field] ?? null)} and cannot be changed.`,
        'Restore that value, or use another name.',
      )
  const actual = { ...defaults, ...before?.config }
  const change = settingsChange(actual, spec.config, defaults, (name) => name !== 'order' && isDropped(name))
  const problem = groupConfigProblem(spec.mode, { ...actual, ...change.config }, before && actual)
  if (problem !== undefined) file.fault([...path, 'config', problem.field], problem.detail, problem.hint)
  const target = spec.config?.deadLetterTopic
  if (typeof target !== 'string') return change
  const [at, { now: wasFit, later: isFit }] = [
    [...path, 'config', 'deadLetterTopic'],
    planning.takesDeadLetters(target),
  ]
  const isChanged = change.config.deadLetterTopic !== undefined
  if (isFit === undefined && isChanged) file.fault(at, `There is no topic ${target}.`, 'Add it below topics.')
  else if ((isFit === false && (isChanged || wasFit !== false)) || target === topic)
    file.fault(
      at,
      `${target} cannot take these dead letters.`,
      'Choose another topic, which has neither compaction nor a schema.',
    )
  if (!isChanged) return change
  hasRight(planning, at, 'read', { topic })
  hasRight(planning, at, 'produce', { topic: target })
  return change
}

export async function webhookSteps(
  planning: TopicPlanning,
  existing: ReadonlyMap<string, Schemas['Webhook']>,
): Promise<PlannedStep[]> {
  const { cluster, file, topic, declared, notes } = planning
  const section = [...planning.path, 'webhooks']
  if (declared.webhooks === undefined || !hasRight(planning, section, 'send-out', { topic })) return []
  const steps = file.entries(section, declared.webhooks).flatMap(([name, spec, path]): PlannedStep[] => {
    const before = existing.has(name) ? withSettings(existing.get(name)!) : undefined
    const mode = 'queue'
    const fields = [...Object.keys(spec.config ?? {}), ...(spec.headers === undefined ? [] : ['headers'])]
    const isDropped = planning.inventory.declare({ kind: 'webhook', topic, name }, fields)
    const { config, changes } = groupChange(
      planning,
      { path, isDropped },
      { ...spec, mode },
      before && { ...before, mode },
      WEBHOOK_DEFAULTS,
    )
    const url = file.expand([...path, 'url'], spec.url)
    if (url !== '' && !isReceiverUrl(url))
      file.fault(
        [...path, 'url'],
        'url is invalid.',
        'Use https:// or http://, without a user or a password.',
      )
    const ownsHeaders = spec.headers !== undefined || isDropped('headers')
    const receiver = receiverChanges(planning, spec, before, { url, ownsHeaders })
    if (before?.problem !== undefined)
      notes.push(`The webhook ${topic}/${name} is stopped. ${before.problem}`)
    const action = before === undefined ? 'create' : 'change'
    const step = { action, kind: 'webhook', topic, name, path, changes: [...receiver, ...changes] } as const
    if (receiver.length === 0) {
      if (hasSecrets(spec))
        notes.push(
          'The headers and secrets of webhooks cannot be compared. To send new values, add --resend-secrets.',
        )
      const params = { path: { topic, group: webhookGroup(name) } }
      const run: PlannedStep['run'] = ({ api }) => dataOf(api.PATCH(GROUP, { params, body: { config } }))
      return changes.length === 0 ? [] : [{ ...step, run }]
    }
    const body = { ...spec, url, config, ...secretsOf(planning, path, spec) }
    const request = { params: { path: { topic, webhook: name } }, headers: before ? {} : ONLY_NEW, body }
    const run: PlannedStep['run'] = async ({ api }) => {
      const { secret } = await dataOf(api.PUT(WEBHOOK, request))
      return spec.secret === undefined ? { secret } : {}
    }
    const check: PlannedStep['run'] = async (client) => {
      await client.api.POST('/v1/topics/{topic}/check-webhook', { params: { path: { topic } }, body })
      if (before === undefined) await startCheck(planning, webhookGroup(name), spec.from)(client)
    }
    const count = before === undefined ? 1 : 0
    return [{ ...step, takes: { groups: count, webhooks: count }, check, run }]
  })
  for (const name of isPruned(planning, declared.webhooks) ? prunedNames(planning, 'webhook', existing) : [])
    steps.push({
      action: 'delete',
      kind: 'webhook',
      topic,
      name,
      path: section,
      losses: [await unfinishedText(cluster, { topic, name: webhookGroup(name) })],
      run: ({ api }) => api.DELETE(WEBHOOK, { params: { path: { topic, webhook: name } } }),
    })
  return steps
}

function hasSecrets({ headers = {}, secret }: Schemas['WebhookSpec']): boolean {
  return Object.keys(headers).length > 0 || secret !== undefined
}

/** The changes that replace the webhook itself, and not only the settings of its group. */
function receiverChanges(
  { resendSecrets }: Planning,
  spec: Schemas['WebhookSpec'],
  before: Schemas['Webhook'] | undefined,
  { url, ownsHeaders }: { url: string; ownsHeaders: boolean },
): FieldChange[] {
  // The path of a URL is often a secret, so the difference shows only what the file has in plain text.
  const changes: FieldChange[] =
    url === before?.url
      ? []
      : [{ field: 'url', from: before && `${new URL(before.url).origin}/…`, to: spec.url }]
  if (hasSecrets(spec) && before !== undefined && resendSecrets === true)
    changes.push({ field: 'secrets', from: '(hidden)', to: '(from the environment)' })
  if (changes.length === 0 && !ownsHeaders) return []
  const headers = Object.keys(spec.headers ?? {}).sort()
  return [...changes, ...fieldChanges({ headers: before?.headerNames.toSorted() ?? [] }, { headers })]
}

function secretsOf({ file }: Planning, path: EntryPath, spec: Schemas['WebhookSpec']) {
  const headers = Object.entries(spec.headers ?? {}).map(
    ([name, text]) => [name, file.expand([...path, 'headers', name], text)] as const,
  )
  const secret = spec.secret === undefined ? undefined : file.expand([...path, 'secret'], spec.secret)
  if (secret !== undefined && secret !== '' && !WEBHOOK_SECRET.test(secret))
    file.fault(
      [...path, 'secret'],
      'The variable holds no valid secret.',
      'Use whsec_, followed by 24 to 64 bytes in base64.',
    )
  return { headers: Object.fromEntries(headers), ...given({ secret }) }
}

export async function scheduleSteps(planning: TopicPlanning): Promise<PlannedStep[]> {
  const { cluster, file, topic, declared, isNew } = planning
  const section = [...planning.path, 'schedules']
  // Only a caller that may read the topic sees the records of its schedules.
  if (declared.schedules === undefined || !(isNew || hasRight(planning, section, 'read', { topic })))
    return []
  const entries = file.entries(section, declared.schedules)
  const existing = await existingSchedules(cluster, topic, isNew ? [] : entries.map(([name]) => name))
  const paramsOf = (schedule: string) => ({ path: { topic, schedule } })
  const steps = entries.flatMap(([name, spec, path]): PlannedStep[] => {
    const [before, wanted] = [existing.get(name), asStored(spec, existing.get(name))]
    planning.inventory.declare({ kind: 'schedule', topic, name })
    const changes = before === undefined ? fieldChanges({}, spec) : fieldChanges(before, wanted)
    // A broker checks a schedule only when it is put, so an unchanged one would go on appending values that a new schema forbids.
    if (changes.length > 0 || planning.hasNewSchema)
      checkScheduledRecord(planning, spec, path, planning.future)
    if (changes.length === 0) return []
    const turn = file.attempt([...path, 'cron'], () => nextTurn(wanted, Date.now()) ?? 'never')
    if (turn === 'never')
      file.fault([...path, 'cron'], 'cron matches no day.', 'Check that the month has that day.')
    const valueCount = ['value', 'text', 'base64'].filter((field) => field in spec).length
    if (valueCount > 1 || (valueCount === 0 && (spec.key ?? spec.keyBase64) === undefined))
      file.fault(path, `${name} needs one record.`, 'Give it one of value, text and base64.')
    if (planning.future.config.closed)
      file.fault(path, 'A closed topic takes no schedule.', 'Remove it, or set closed: false.')
    const headers = { 'idempotency-key': randomUUID(), ...(before === undefined && ONLY_NEW) }
    const request = { params: paramsOf(name), headers, body: {}, bodySerializer: () => stringifyJson(spec) }
    const action = before === undefined ? 'create' : 'change'
    return [
      {
        action,
        kind: 'schedule',
        topic,
        name,
        path,
        changes,
        run: ({ api }) => dataOf(api.PUT(SCHEDULE, request)),
      },
    ]
  })
  if (isPruned(planning, declared.schedules))
    for (const name of prunedNames(planning, 'schedule', await existingSchedules(cluster, topic)))
      steps.push({
        action: 'delete',
        kind: 'schedule',
        topic,
        name,
        path: section,
        losses: [],
        run: ({ api }) => api.DELETE(SCHEDULE, { params: paramsOf(name) }),
      })
  if (steps.length > 0) hasRight(planning, section, 'produce', { topic })
  return steps
}

/** A schedule as a broker shows it after storing it. The broker decodes base64 that is UTF-8, and chooses a value's form by its content type. */
function asStored(spec: DeclaredSchedule, before: Partial<DeclaredSchedule> = {}) {
  const { cron, timeZone = 'UTC', keyBase64, headers, headersBase64, ...record } = spec
  const encoded = Object.entries(headersBase64 ?? {})
  const present = Object.entries(headers ?? {}).filter(([, value]) => value !== null)
  const decoded = encoded.flatMap(([name, value]) =>
    textOf(value) === undefined ? [] : [[name, textOf(value)]],
  )
  const text = record.contentType === undefined ? undefined : (record.text ?? textOf(record.base64))
  const isJson = text !== undefined && 'value' in before && hasJsonSyntax(Buffer.from(text))
  return {
    ...record,
    cron: cron.trim(),
    timeZone,
    ...(textOf(keyBase64) === undefined ? { keyBase64 } : { key: textOf(keyBase64) }),
    ...(text !== undefined && 'text' in before && { text, base64: undefined }),
    ...(isJson && { value: parseExactJson(text), text: undefined, base64: undefined }),
    headers: sectionOf([...present, ...(decoded as [string, string][])]),
    headersBase64: sectionOf(encoded.filter(([, value]) => textOf(value) === undefined)),
  }
}

function textOf(base64: string | undefined): string | undefined {
  const bytes = Buffer.from(base64 ?? '', 'base64')
  return base64 !== undefined && isUtf8(bytes) ? bytes.toString() : undefined
}

/** --prune works only in the sections that the file has, and in the topics that the caller manages. */
function isPruned({ prune, isNew, caller, topic }: TopicPlanning, section: object | undefined): boolean {
  return prune === true && !isNew && section !== undefined && permits(caller.grants, 'manage', { topic })
}

function prunedNames(
  { declared, inventory, topic }: TopicPlanning,
  kind: 'group' | 'webhook' | 'schedule',
  existing: ReadonlyMap<string, unknown>,
): string[] {
  return [...existing.keys()].filter(
    (name) => !Object.hasOwn(declared[`${kind}s`]!, name) && inventory.giveUp({ kind, topic, name }),
  )
}
