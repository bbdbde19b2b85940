// Checks docs/reference/conventions.md against the API's document, the commands and the settings.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Command } from 'commander'

import { openapiDocument } from '../../../src/api/http/docs/document.ts'
import { ENDPOINTS } from '../../../src/api/http/routes/index.ts'
import { DURATION } from '../../../src/base/time/duration.ts'
import { parsePastTime } from '../../../src/base/time/timestamp.ts'
import { configFields, valueOfText } from '../../../src/broker/config/schema.ts'
import { buildProgram } from '../../../src/cli/commands/program.ts'
import { setting } from '../../../src/cli/process/arguments.ts'
import { wholeDocument } from '../http/support/document-check.ts'

const OPERATIONS_MAX = 90
const FORBIDDEN_NAME =
  /.max(?:ms)?$|(?:seconds|minutes|hours|days|[kmg]ib)$|^(?:linearizable|waiting|leased|earliest|latest|keyId)$/i

interface Schema {
  readonly type?: string | string[]
  readonly format?: string
  readonly pattern?: string
  readonly enum?: string[]
}

interface Body {
  readonly content?: Record<string, unknown>
}

interface Operation {
  readonly operationId: string
  readonly requestBody?: Body
  readonly responses: Record<string, Body>
}

/** All fields and parameters below this part of a document. */
function* fieldsIn(part: unknown): Generator<[name: string, schema: Schema]> {
  if (typeof part !== 'object' || part === null) return
  if ('properties' in part) yield* Object.entries(part.properties as Record<string, Schema>)
  if ('in' in part && 'name' in part && 'schema' in part) yield [String(part.name), part.schema as Schema]
  for (const child of Object.values(part)) yield* fieldsIn(child)
}

const commandsIn = (parent: Command): Command[] =>
  parent.commands.flatMap((each) => [each, ...commandsIn(each)])

async function allCommands(): Promise<Command[]> {
  const silence = { line: () => {}, note: () => {} } as unknown as Parameters<typeof buildProgram>[1]
  return commandsIn(await buildProgram(['completion'], silence))
}

test('the name of a field or parameter says its unit', () => {
  const fields = [...fieldsIn(wholeDocument())]
  assert.ok(fields.length > 1_000)
  for (const [name, { type, format, pattern, enum: words }] of fields) {
    assert.doesNotMatch(name, FORBIDDEN_NAME)
    if (/(?:Ms|Bytes|Count)$/.test(name)) assert.match(String(type), /^(?:integer|number)/, name)
    if (['state', 'blockedBy'].includes(name)) assert.doesNotMatch(String(words), /waiting|leased/)
    if (name.endsWith('At')) assert.equal(format, 'date-time', name)
    if (['wait', 'delay', 'window'].includes(name)) assert.equal(pattern, DURATION.source, name)
  }
})

test('the document for users is small, and has nothing that only tools need', () => {
  const { paths } = openapiDocument(ENDPOINTS) as { paths: Record<string, object> }
  assert.ok(Object.values(paths).flatMap(Object.keys).length <= OPERATIONS_MAX)
  for (const path of Object.keys(paths)) assert.doesNotMatch(path, /\/(?:keys|copy|paxos|kill)\b/)
})

test('each operation has one shape of success, and takes JSON or bytes', () => {
  const { paths } = openapiDocument(ENDPOINTS) as { paths: Record<string, Record<string, Operation>> }
  for (const { operationId, requestBody, responses } of Object.values(paths).flatMap((methods) =>
    Object.values(methods),
  )) {
    const successes = Object.entries(responses).filter(([status]) => status.startsWith('2'))
    const [first, ...others] = successes.map(([, { content }]) => content)
    // A generated client returns no bytes for a response without a body, but fails to parse it as JSON.
    const isRaw = first !== undefined && !('application/json' in first)
    for (const other of others) assert.deepEqual(isRaw ? (other ?? first) : other, first, operationId)
    for (const type of Object.keys(requestBody?.content ?? {}))
      assert.match(type, /^application\/(?:json|merge-patch\+json|octet-stream)$/, operationId)
  }
})

test('commands use the same verbs, and their options the same units', async () => {
  for (const command of await allCommands()) {
    assert.doesNotMatch(command.name(), /^(?:alter|put|update|edit|key)$/)
    for (const option of command.options) {
      const where = `${command.name()} ${option.flags}`
      assert.doesNotMatch(option.attributeName(), FORBIDDEN_NAME, where)
      if (option.long === '--config') assert.match(option.flags, /<file>$/, where)
      // An option without a parser leaves its value to the broker.
      if (!option.flags.endsWith('<duration>') || option.parseArg === undefined) continue
      assert.equal(option.parseArg('1s500ms', undefined), 1_500, where)
      assert.throws(() => option.parseArg!('20', undefined), where)
    }
  }
})

test('operations use the same verbs, and call a credential an API key', () => {
  for (const { route } of ENDPOINTS) {
    const { method, operationId, path, summary } = route
    assert.equal(operationId.startsWith('update'), method === 'patch', operationId)
    if (/api-keys|owners|tokens|login/.test(path)) assert.doesNotMatch(summary, /(?<!API )\bkeys?\b/)
    assert.doesNotMatch(path, /^\/v1\/topics\/\{topic\}\/(?:groups|webhooks)$/)
  }
})

test('a resource has its partitions and members as lists', () => {
  const { components } = openapiDocument(ENDPOINTS) as { components: { schemas: Record<string, object> } }
  for (const [schema, body] of Object.entries(components.schemas))
    for (const [name, { type }] of fieldsIn(body))
      if (['partitions', 'members'].includes(name) && String(type).startsWith('integer'))
        assert.match(schema, /(?:Spec|Change|Limits|Remaining|Totals)$/, name)
})

test('commands have the same safeguards, and call a credential an API key', async () => {
  for (const command of await allCommands()) {
    const name = `${command.parent!.name()} ${command.name()}`
    const flags = command.options.map(({ long }) => long)
    if (/^(?:topic|group|webhook|partition) (?:delete|trim|erase|dismiss|reset)$/.test(name))
      assert.ok(flags.includes('--yes'), name)
    // The check starts no operation: its --wait repeats the question.
    if (name !== 'broker stop-check') assert.ok(!flags.includes('--wait'), name)
    if (/api-key|token|whoami|backup/.test(name))
      for (const text of [command.description(), ...command.options.map((each) => each.description)])
        assert.doesNotMatch(text.replace(/API key.*/s, ''), /(?<![-a-z])keys?\b/, name)
  }
})

test('settings take the units that their names promise', () => {
  for (const { path } of configFields()) {
    assert.doesNotMatch(path, FORBIDDEN_NAME)
    if (path.endsWith('Ms')) assert.equal(valueOfText(path, '1h30m'), 5_400_000, path)
  }
  const texts = ['aMs=1h30m', 'aMs=20', 'aBytes=10GB', 'aBytes=2KiB', 'aCount=1KiB']
  assert.deepEqual(
    texts.flatMap((text) => Object.values(setting(text))),
    [5_400_000, 20, 1e10, 2_048, '1KiB'],
  )
  assert.throws(() => setting('aBytes=1gb'), /aBytes takes a size/)
  assert.throws(() => setting('aMs=1y'), /aMs takes a duration/)
})

test('an age counts back from now, and a bare number is no time', () => {
  assert.deepEqual(
    ['2h', '0s', '9d', '0', '17'].map((text) => parsePastTime(text, 10_000_000)),
    [2_800_000, 10_000_000, 0, undefined, undefined],
  )
})
