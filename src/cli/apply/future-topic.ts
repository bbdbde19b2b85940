// Checks what depends on a topic's state after the run, which no broker knows yet: its schema, its schedules and the starts of its groups.
import { dirname, resolve } from 'node:path'
import { stringifyJson } from 'synod-client/internal/exact-json'
import { isCursor, parsePlainFrom } from '../../services/log/port/plain-from.ts'
import { suggestName } from '../../base/did-you-mean.ts'
import { messageOf } from '../../base/errors.ts'
import { mismatchText, verdictOn, type Validator } from '../../base/json-schema/mismatch.ts'
import { compileNewSchema } from '../../base/json-schema/validator.ts'
import { isJsonObject, isJsonType } from '../../base/json.ts'
import type { JsonObject } from '../../base/settings.ts'
import { isCompacted, type TopicConfig, topicSettings } from '../../base/topic-settings.ts'
import { isFieldGiven } from '../../services/log/port/record.ts'
import { readNamedFile } from '../client/credentials.ts'
import type { EntryPath } from './file.ts'
import type { DeclaredSchedule, DeclaredTopic } from './schema.ts'
import type { Planning } from './step.ts'

/** A topic as it will be after the run. */
export interface FutureTopic {
  readonly config: TopicConfig
  readonly partitionCount: number
  /** How many of the partitions the run creates. */
  readonly addedCount: number
  /** Undefined without a valid schema. */
  readonly validator: () => Validator | undefined
}

export function futureTopic(config: TopicConfig, partitionCount: number, countBefore = 0): FutureTopic {
  let compiled: { readonly validator?: Validator } | undefined
  const validator = () =>
    (compiled ??= config.schema === null ? {} : compileNewSchema(config.schema, () => {})).validator
  return { config, partitionCount, addedCount: Math.max(0, partitionCount - countBefore), validator }
}

/** Adds a fault if a new group cannot start at `from`. Only a broker can check a cursor, or an offset in a partition that exists. */
export function checkStart({ file }: Planning, from: string, at: EntryPath, future: FutureTopic): void {
  const { partitionCount, addedCount } = future
  if (isCursor(from)) {
    if (addedCount === partitionCount)
      file.fault(at, 'The topic is new, so no cursor belongs to it.', 'Leave from out.')
    return
  }
  const partitions = Array.from({ length: partitionCount }, (_, index) => index)
  const plan = file.attempt(at, () =>
    parsePlainFrom(from, { partitions, fallback: 'earliest', nowMs: Date.now() }),
  )
  for (const [partition, start] of plan ?? [])
    if (partition >= partitionCount - addedCount && start.kind === 'offset' && start.offset > 0)
      file.fault(
        at,
        `Partition ${partition} is new, so it has no offset ${start.offset}.`,
        'Use 0, or leave from out.',
      )
}

/** Returns the entry with its schema as a broker stores it: read from its file, if it names one, and without bigints. */
export function withCheckedSchema(planning: Planning, entry: DeclaredTopic, path: EntryPath): DeclaredTopic {
  const { file, notes } = planning
  const given: unknown = entry.config?.schema ?? null
  if (given === null) return entry
  const at = [...path, 'config', 'schema']
  const schema = typeof given === 'string' ? schemaInFile(planning, given, at) : parsed(stringifyJson(given))
  const checked = { ...entry, config: { ...entry.config, schema: schema ?? null } }
  if (schema === undefined) return checked
  const onUnknown = (keyword: string, known: readonly string[]): void => {
    const meant = suggestName(keyword, known)
    if (meant !== undefined)
      notes.push(
        `${file.placeOf(at)}: '${keyword}' is not a keyword, so it checks nothing. Did you mean '${meant}'?`,
      )
  }
  const tooLarge = topicSettings.boundsProblem({ schema })
  const { problem = tooLarge } = tooLarge ? {} : compileNewSchema(schema, onUnknown)
  if (problem !== undefined) file.fault(at, problem.detail, problem.hint)
  return checked
}

function parsed(text: string): JsonObject {
  const schema: unknown = JSON.parse(text)
  if (!isJsonObject(schema)) throw new Error('It is not a JSON object')
  return schema
}

function schemaInFile({ file }: Planning, reference: string, at: EntryPath): JsonObject | undefined {
  const name = reference.slice('@'.length)
  try {
    return parsed(readNamedFile(name, resolve(dirname(file.name), name)))
  } catch (error) {
    file.fault(at, `${messageOf(error).replace(/\.$/, '')}.`, `Name a JSON file, relative to ${file.name}.`)
    return undefined
  }
}

/** Adds a fault if a topic with these settings would refuse the record of a schedule. */
export function checkScheduledRecord(
  { file }: Planning,
  schedule: DeclaredSchedule,
  at: EntryPath,
  topic: FutureTopic,
): void {
  const { config, partitionCount } = topic
  if (isCompacted(config) && (schedule.key ?? schedule.keyBase64) === undefined)
    file.fault(at, 'The topic takes only records with a key.', 'Add a key.')
  if ((schedule.partition ?? 0) >= partitionCount)
    file.fault([...at, 'partition'], 'The topic has no such partition.', `Use at most ${partitionCount - 1}.`)
  const field = (['value', 'text', 'base64'] as const).find((name) => isFieldGiven(schedule, name))
  if (field === undefined) return
  const record = valueIn(schedule, field)
  if (record.value.length > config.maxRecordBytes)
    file.fault(
      [...at, field],
      'The value is too large for the topic.',
      'Shorten it, or raise maxRecordBytes.',
    )
  const validator = topic.validator()
  const mismatch = validator && verdictOn(record, validator).mismatch
  if (mismatch !== undefined)
    file.fault(
      [...at, field],
      `The value does not match the topic's schema: ${mismatchText(mismatch)}.`,
      mismatch.code === 'form' ? 'Give it as `value`.' : 'Correct one of the two.',
    )
}

/** As a broker reads it: a text or bytes are JSON only if the content type says so, and then lose their byte order mark. */
function valueIn(schedule: DeclaredSchedule, field: 'value' | 'text' | 'base64') {
  if (field === 'value') return { form: 'json', value: Buffer.from(stringifyJson(schedule.value)) }
  const value = Buffer.from(schedule[field]!, field === 'text' ? 'utf8' : 'base64')
  if (!isJsonType(schedule.contentType)) return { form: field === 'text' ? 'text' : 'bytes', value }
  return { form: 'json', value: Buffer.from(new TextDecoder().decode(value)) }
}
