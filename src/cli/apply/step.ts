// The steps that make a cluster match the file, and how they are shown.
import { isDeepStrictEqual } from 'node:util'
import type { Schemas } from 'synod-client/api'
import { stringifyJson } from 'synod-client/internal/exact-json'
import { cutShort } from '../../base/display/words.ts'
import { isJsonObject } from '../../base/json.ts'
import { amountText } from '../../base/sizes.ts'
import { missingGrants, type Requirement, type Target } from '../../services/access/requirements.ts'
import type { ClusterClient } from '../client/cluster-client.ts'
import { outColors } from '../process/output.ts'
import { printable } from '../process/text.ts'
import type { DeclarationFile, EntryPath } from './file.ts'
import type { Section } from './schema.ts'
import { entryTitle, type EntryName, type FileInventory } from './inventory.ts'

export interface FieldChange {
  readonly field: string
  readonly from?: unknown
  readonly to?: unknown
}

export interface PlannedStep extends EntryName {
  readonly action: 'create' | 'change' | 'delete'
  /** The id of an API key. */
  readonly id?: string
  readonly changes?: readonly FieldChange[]
  /** What the step destroys, in sentences. A step that has this field needs --yes. */
  readonly losses?: readonly string[]
  readonly path: EntryPath
  /** What the step takes of the limits that it shares with others. A negative amount makes room. */
  readonly takes?: Partial<Record<'partitions' | 'schemaBytes' | 'groups' | 'webhooks', number>>
  /** Has a broker look for the faults that only it can find. It changes nothing. */
  readonly check?: (cluster: ClusterClient) => Promise<unknown>
  /** Resolves with the body of the response. */
  readonly run: (cluster: ClusterClient) => Promise<unknown>
}

export interface PlanOptions {
  readonly prune?: boolean
  readonly resendSecrets?: boolean
  /** If false, nothing may print a secret. */
  readonly showSecrets: boolean
}

/** What the parts of a plan are made from. They add to `notes` what they leave alone. */
export interface Planning extends PlanOptions {
  readonly cluster: ClusterClient
  readonly caller: Schemas['Caller']
  readonly file: DeclarationFile
  readonly inventory: FileInventory
  readonly notes: string[]
}

/** With this header, a PUT fails if someone else has created the thing since the plan was made. */
export const ONLY_NEW = { 'if-none-match': '*' }

const SIGNS = { create: ['+', 'green'], change: ['~', 'yellow'], delete: ['-', 'red'] } as const
const VALUE_LENGTH_MAX = 200

/** Whether the caller has a right. If not, that is a fault at `path`. */
export function hasRight({ caller, file }: Planning, path: EntryPath, need: Requirement, target?: Target) {
  const missing = missingGrants(caller.grants, need, target)
  if (missing.length > 0)
    file.fault(
      path,
      `This needs ${missing.join(' and ')}, which ${caller.name} does not have.`,
      'Use another API key, or remove this part from the file.',
    )
  return missing.length === 0
}

/** The fields in which two objects differ. Nested objects are compared field by field, and so are lists of them. */
export function fieldChanges(before: object, after: object, prefix = ''): FieldChange[] {
  const [old, wanted] = [new Map<string, unknown>(Object.entries(before)), new Map(Object.entries(after))]
  const hasFields = (value: unknown) =>
    value === undefined || isJsonObject(value) || (Array.isArray(value) && value.some(isJsonObject))
  return [...new Set([...wanted.keys(), ...old.keys()])].flatMap((name) => {
    const [field, from, to] = [prefix + name, old.get(name), wanted.get(name) as unknown]
    if (isDeepStrictEqual(from, to)) return []
    // 1e20 is a number, and a bigint once it is written with all its digits.
    if (stringifyJson(from) === stringifyJson(to)) return []
    const inner = hasFields(from) && hasFields(to) ? fieldChanges(from ?? {}, to ?? {}, `${field}.`) : []
    return inner.length > 0 ? inner : [{ field, from, to }]
  })
}

/** The settings to send, so that `actual` has the declared values, and the defaults for those that the file has dropped. */
export function settingsChange<Config extends object>(
  actual: Section<unknown>,
  declared: Config | undefined,
  defaults: Section<unknown>,
  isDropped: (name: string) => boolean,
): { readonly config: Config; readonly changes: FieldChange[] } {
  const reset = Object.entries(defaults).filter(([name]) => name in actual && isDropped(name))
  const differing = Object.entries({ ...Object.fromEntries(reset), ...declared }).filter(
    ([name, value]) => !isDeepStrictEqual(actual[name], value),
  )
  const config = Object.fromEntries(differing)
  const before = Object.fromEntries(differing.map(([name]) => [name, actual[name]]))
  return { config: config as Config, changes: fieldChanges(before, config, 'config.') }
}

export function stepTitle(step: PlannedStep): string {
  const { name, id = name } = step
  return printable(entryTitle(step) + (id === name ? '' : ` (${id})`))
}

export function stepText(step: PlannedStep): string {
  const [sign, color] = SIGNS[step.action]
  const changes = (step.changes ?? []).map(({ field, from, to }) => {
    const before = step.action === 'create' ? '' : `${valueText(field, from)} → `
    return printable(`${field}: ${before}${valueText(field, to)}`)
  })
  const losses = (step.losses ?? []).map((loss) => outColors.red(printable(loss)))
  return [outColors[color](`${sign} ${stepTitle(step)}`), ...changes, ...losses].join('\n    ')
}

function valueText(field: string, value: unknown): string {
  if (value === undefined) return '(none)'
  if (Array.isArray(value)) return `[${value.map((item) => valueText('', item)).join(', ')}]`
  const text =
    typeof value === 'number'
      ? String(amountText(field, value))
      : typeof value === 'string' && /^[^\n]+$/.test(value)
        ? value
        : stringifyJson(value)
  return cutShort(text, VALUE_LENGTH_MAX)
}
