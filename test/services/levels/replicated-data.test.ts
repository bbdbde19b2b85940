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
/** Brokers that claim these levels exist, so their lists can never change. That of level 2 includes level 1. */
const CLOSED_LISTS = { 2: 'a30a58e5ac4674b6' }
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
    const bounds = 'max' in setting ? [setting.min, setting.max] : 'words' in setting ? setting.words : []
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

test('the lists of closed levels are unchanged, and no later command or setting claims such a level', () => {
  for (const [closed, hash] of Object.entries(CLOSED_LISTS)) {
    const list = listOf(closed)
    assert.equal(createHash('sha256').update(list).digest('hex').slice(0, 16), hash)
    const declared = [
      ...COMMANDS.map(({ kind, level }) => [`metadata ${kind}.`, level] as const),
      ...Object.entries(TOPIC_SETTINGS).map(
        ([name, { level }]) => [`topic setting ${name} `, level] as const,
      ),
      ...Object.entries(GROUP_SETTINGS).map(
        ([name, setting]) => [`group setting ${name} `, 'level' in setting ? setting.level : 2] as const,
      ),
    ]
    for (const [name, level] of declared)
      assert.ok(level > Number(closed) || list.includes(name), `${name} is newer than level ${level}`)
  }
})
