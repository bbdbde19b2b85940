import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { describe, test } from 'node:test'
import { parse } from 'yaml'
import { ERROR_CODES } from '../../src/errors.ts'
import { CLOSE_CODE } from '../../src/gateway/ws/close-code.ts'
import { BINARY_FRAMES, CLIENT_FRAMES, SERVER_FRAMES } from '../../src/gateway/ws/session/session-frames.ts'

interface Operation {
  readonly operationId: string
  readonly parameters?: readonly { readonly name: string; readonly in: string }[]
  readonly responses: Readonly<Record<string, { readonly headers?: Readonly<Record<string, unknown>> }>>
}

const document = parse(readFileSync('openapi/openapi.yaml', 'utf8')) as {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
}
const operations = Object.entries(document.paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({ ...operation, method, path })),
)

function parameters(kind: string): string[] {
  return operations.flatMap((operation) =>
    (operation.parameters ?? []).filter((each) => each.in === kind).map(({ name }) => name),
  )
}

const responseHeaders = operations.flatMap(({ responses }) =>
  Object.values(responses).flatMap(({ headers }) => Object.keys(headers ?? {})),
)

const required: Readonly<Record<string, readonly string[]>> = {
  Operations: operations.map(({ operationId }) => operationId),
  Parameters: parameters('query'),
  Headers: [...parameters('header'), ...responseHeaders],
  Frames: Object.keys({ ...CLIENT_FRAMES, ...SERVER_FRAMES, ...BINARY_FRAMES }),
  'Close codes': Object.values(CLOSE_CODE).map(String),
  'Error codes': ERROR_CODES,
}

/** Whether the code of a test file uses a name of the API. Comments and test titles do not count. */
function uses(source: string, section: string, name: string): boolean {
  const code = source.replaceAll(/^\s*(?:\/\/|\/?\*|test\(|describe\().*/gm, '')
  return patternsOf(section, name).every((pattern) => new RegExp(pattern, 'i').test(code))
}

function patternsOf(section: string, name: string): string[] {
  if (section === 'Parameters') return [`\\b${name}=`]
  if (section === 'Frames' && name in BINARY_FRAMES) return ['binary', `'${name.slice('binary'.length)}'`]
  if (section === 'Frames' || section === 'Error codes') return [`['"]${name}['"]`]
  if (section !== 'Operations') return [`\\b${name.replace('…', '')}\\b`]
  const operation = operations.find(({ operationId }) => operationId === name)
  assert.ok(operation, `The API has no operation ${name}.`)
  const lastSegment = operation.path.split('/').findLast((segment) => !segment.startsWith('{'))
  return [`/${lastSegment}\\b`, ...(operation.method === 'get' ? [] : [`\\b${operation.method}\\b`])]
}

describe('docs/api-tests.md', () => {
  const sections = readFileSync('docs/api-tests.md', 'utf8').split(/^## /m)
  for (const [section, names] of Object.entries(required))
    test(`lists all ${section.toLowerCase()}, each with a test file that uses it`, () => {
      assert.ok(names.length >= 7, `Only ${names.length} were found.`)
      const text = sections.find((each) => each.startsWith(section)) ?? ''
      const missing = new Set(names.map((name) => name.toLowerCase()))
      const unused: string[] = []
      for (const [, path = '', list = ''] of text.matchAll(/^- .*\(\.\.\/(.*\.test\.ts)\): (.*)/gm))
        for (const [, name = ''] of list.matchAll(/`([^`]+)`/g)) {
          missing.delete(name.toLowerCase())
          if (!uses(readFileSync(path, 'utf8'), section, name)) unused.push(`${path}: ${name}`)
        }
      assert.deepEqual({ missing: [...missing], unused }, { missing: [], unused: [] })
    })

  test('does not accept a comment, a title, another name or another method as use', () => {
    assert.ok(uses("get('/a?wait=1')", 'Parameters', 'wait'))
    for (const source of ['// wait=1', "test('wait=1 waits', () => {", "get('/a?await=1')"])
      assert.ok(!uses(source, 'Parameters', 'wait'), source)
    assert.ok(!uses("get('/v1/topics/t')", 'Operations', 'deleteTopic'))
  })
})
