// Checks the JSON Schema of a topic as a broker would, so that a bad one is found before the first change.
import { dirname, resolve } from 'node:path'
import { stringifyJson } from 'synod-client/internal/exact-json'
import { suggestName } from '../../base/did-you-mean.ts'
import { messageOf } from '../../base/errors.ts'
import { mismatchText, verdictOn, type Validator } from '../../base/json-schema/mismatch.ts'
import { compileNewSchema } from '../../base/json-schema/validator.ts'
import { isJsonObject, isJsonType } from '../../base/json.ts'
import type { JsonObject } from '../../base/settings.ts'
import { topicSettings } from '../../base/topic-settings.ts'
import { isFieldGiven } from '../../services/log/port/record.ts'
import { readNamedFile } from '../client/credentials.ts'
import type { EntryPath } from './file.ts'
import type { DeclaredSchedule, DeclaredTopic } from './schema.ts'
import { type Planning } from './step.ts'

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
  const { problem = tooLarge, validator } = tooLarge ? {} : compileNewSchema(schema, onUnknown)
  if (problem !== undefined) file.fault(at, problem.detail, problem.hint)
  if (validator !== undefined) checkSchedules(planning, entry, path, validator)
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

/** A broker checks a schedule only when it is put, so an unchanged one would go on appending values that a new schema forbids. */
function checkSchedules(
  { file }: Planning,
  entry: DeclaredTopic,
  path: EntryPath,
  validator: Validator,
): void {
  for (const [, schedule, at] of file.entries([...path, 'schedules'], entry.schedules)) {
    const field = (['value', 'text', 'base64'] as const).find((name) => isFieldGiven(schedule, name))
    if (field === undefined) continue
    const { mismatch } = verdictOn(valueIn(schedule, field), validator)
    if (mismatch !== undefined)
      file.fault(
        [...at, field],
        `The value does not match the topic's schema: ${mismatchText(mismatch)}.`,
        mismatch.code === 'form' ? 'Give it as `value`.' : 'Correct one of the two.',
      )
  }
}

/** As a broker reads it: a text or bytes are JSON only if the content type says so, and then lose their byte order mark. */
function valueIn(schedule: DeclaredSchedule, field: 'value' | 'text' | 'base64') {
  if (field === 'value') return { form: 'json', value: Buffer.from(stringifyJson(schedule.value)) }
  const value = Buffer.from(schedule[field]!, field === 'text' ? 'utf8' : 'base64')
  if (!isJsonType(schedule.contentType)) return { form: field === 'text' ? 'text' : 'bytes', value }
  return { form: 'json', value: Buffer.from(new TextDecoder().decode(value)) }
}
