import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { z } from 'zod'

import { SUPPORTED_LEVELS } from '../../../src/base/feature-level.ts'
import type { Setting } from '../../../src/base/settings.ts'
import { TOPIC_SETTINGS } from '../../../src/base/topic-settings.ts'
import { COMMAND_SHAPES } from '../../../src/services/groups/machine/command-checks.ts'
import { ROW_FIELDS } from '../../../src/services/groups/machine/rows.ts'
import { GROUP_SETTINGS } from '../../../src/services/groups/port/settings.ts'
import { COMMANDS } from '../../../src/services/metadata/machine/commands.ts'
import { TRANSACTION_COMMANDS } from '../../../src/services/transactions/machine/commands.ts'
import { ID_FIELDS } from '../../../src/services/transactions/machine/id-table.ts'

const LISTS = 'test/services/levels'
/** The start of the SHA-256 of each released level's list, which can never change again. */
const CLOSED_LISTS: Readonly<Record<number, string>> = {}
const OPEN_LIST = `${LISTS}/level-${SUPPORTED_LEVELS.max}.txt`

const listOf = (level: number | string) => readFileSync(`${LISTS}/level-${level}.txt`, 'utf8')

/** One line for each field and each of its types or constants. */
function* fieldsOf(path: string, schema: z.core.JSONSchema._JSONSchema): Generator<string> {
  if (typeof schema === 'boolean') return
  const { properties, items, anyOf = schema.oneOf, type } = schema
  if (anyOf !== undefined) for (const each of anyOf) yield* fieldsOf(path, each)
  else if (properties !== undefined)
    for (const [name, each] of Object.entries(properties)) yield* fieldsOf(`${path}.${name}`, each)
  else if (items !== undefined) for (const each of [items].flat()) yield* fieldsOf(`${path}[]`, each)
  else for (const value of schema.enum ?? [schema.const ?? type].flat()) yield `${path} ${String(value)}`
}

function settingsOf(owner: string, settings: Record<string, Setting & { queueDefault?: number }>): string[] {
  return Object.entries(settings).map(([name, setting]) => {
    const bounds =
      'max' in setting
        ? [setting.min, setting.max]
        : 'words' in setting
          ? setting.words
          : 'maxBytes' in setting
            ? [setting.maxBytes]
            : []
    return `${owner} setting ${name} ${JSON.stringify([setting.default, setting.queueDefault, bounds])}`
  })
}

function replicatedData(): string[] {
  return [
    ...COMMANDS.flatMap(({ kind, schema }) => [
      ...fieldsOf(`metadata ${kind}`, z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })),
    ]),
    ...Object.entries(COMMAND_SHAPES).flatMap(([kind, shape]) =>
      ['kind', ...Object.keys(shape)].map((field) => `shard ${kind}.${field}`),
    ),
    ...Object.entries(ROW_FIELDS).map(([kind, fields]) => `shard row ${kind} ${fields.length}`),
    ...Object.entries(TRANSACTION_COMMANDS).flatMap(([kind, fields]) =>
      ['kind', ...Object.keys(fields)].map((field) => `transaction ${kind}.${field}`),
    ),
    `transaction row ${ID_FIELDS.length}`,
    ...settingsOf('topic', TOPIC_SETTINGS),
    ...settingsOf('group', GROUP_SETTINGS),
  ]
}

test('every replicated command, field and setting is in the list of a feature level', () => {
  const levels = [...Object.keys(CLOSED_LISTS), SUPPORTED_LEVELS.max]
  const listed = new Set(levels.flatMap((level) => listOf(level).split('\n')))
  const added = [...new Set(replicatedData())].filter((line) => !listed.has(line))
  const advice = `Older brokers do not know this data. Write it only from level ${SUPPORTED_LEVELS.max} on, and add it to ${OPEN_LIST}:`
  assert.equal(added.length, 0, [advice, ...added].join('\n'))
})

test('the list of the newest level has only what exists, and that of a released level is unchanged', () => {
  const existing = new Set([...replicatedData(), ''])
  assert.deepEqual(
    listOf(SUPPORTED_LEVELS.max)
      .split('\n')
      .filter((line) => !existing.has(line)),
    [],
  )
  for (const [closed, hash] of Object.entries(CLOSED_LISTS))
    assert.equal(createHash('sha256').update(listOf(closed)).digest('hex').slice(0, 16), hash)
})
