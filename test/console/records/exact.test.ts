import assert from 'node:assert/strict'
import { isUtf8 } from 'node:buffer'
import { test } from 'node:test'
import fc from 'fast-check'

import { columnsIn, columnsView } from '../../../console/records/address.ts'
import { afterEdit, asInTextArea } from '../../../console/records/produce/draft.ts'
import { csvHeader, csvLine, jsonLine } from '../../../console/records/tail/export-lines.ts'
import type { Received } from '../../../console/records/tail/messages.ts'
import { entryOf, membersOf, rowOf } from '../../../console/records/tail/rows.ts'
import { termsOf } from '../../../console/records/values/terms.ts'
import { revealed, textOfBase64, type Revealing } from '../../../console/ui/exact/signs.ts'
import { fragmentOf } from '../../../console/ui/links.ts'
import { recordOf } from './record-of.ts'

const shown = (text: string, options?: Revealing) =>
  revealed(text, options)
    .map((piece) => (piece.isSign ? `<${piece.text}>` : piece.text))
    .join('')

test('a character that is invisible, reorders text or imitates another gets a sign', () => {
  const signs = {
    'invoice\u202efdp.exe': 'invoice<U+202E>fdp.exe',
    'ad\u200dmin\u{e0041}\u00a0\u3164': 'ad<U+200D>min<U+E0041U+00A0U+3164>',
    '  a b ': '<␣␣>a b<␣>',
    'a\r\n\t\0\x1b[0m': 'a<\\r\\n\\t\\x00\\x1B>[0m',
    'p\u0430ypal': 'p<U+0430>ypal',
  }
  for (const [text, expected] of Object.entries(signs)) assert.equal(shown(text), expected)
  for (const text of ['Zürich 東京 Москва שלום 5 μs', '👩‍👩‍👧 ❤️ 👍🏽', '\\n U+202E'])
    assert.equal(shown(text), text)
  assert.equal(shown('a\r\n\tb', { keepsLines: true }), 'a<\\r>\n\tb')
})

test('a text full of signs becomes few elements, and hides none of them', () => {
  const pieces = revealed('a\u202e'.repeat(10_000))
  assert.ok(pieces.length <= 201)
  assert.equal(pieces.flatMap(({ text }) => text.match(/U\+202E/g) ?? []).length, 10_000)
})

test('bytes that are not UTF-8 are shown one by one', () => {
  assert.equal(shown(textOfBase64(Buffer.from('6fc3bcffc3', 'hex').toString('base64'))), 'oü<\\xFF\\xC3>')
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 4 }), (bytes) => {
      const text = textOfBase64(Buffer.from(bytes).toString('base64'))
      return isUtf8(bytes) ? text === Buffer.from(bytes).toString() : /\p{Cs}/u.test(text)
    }),
    { numRuns: 5_000 },
  )
})

/** The key and the cells of a row. Remarks are in angle brackets, and marks in square ones. */
function rowTexts(record: Received, filter = '', columns: string[] = []): string[] {
  const entry = entryOf(record, termsOf(filter), columns)
  const cells = columns.map((name) => membersOf(entry, true)?.get(name) ?? [])
  const row = rowOf(entry, cells.length > 0 ? cells : undefined, termsOf(filter))
  return [row.key, ...row.cells].map((tokens) =>
    tokens
      .map(({ kind, text, isMarked }) => (kind === 'remark' ? `<${text}>` : isMarked ? `[${text}]` : text))
      .join(''),
  )
}

test('a row tells apart what is missing, empty, or only called so', () => {
  const { form: _, ...tombstone } = recordOf('')
  assert.deepEqual(rowTexts(tombstone), ['', '<tombstone>'])
  assert.deepEqual(rowTexts(recordOf('', { form: 'text', key: '' })), ['<empty>', '<empty>'])
  assert.deepEqual(rowTexts(recordOf('tombstone', { form: 'text', key: 'k'.repeat(101) })), [
    `${'k'.repeat(100)}…`,
    'tombstone',
  ])
  const json = '{"a":"1","b":12345678901234567890,"c":"null","d":null,"e":"","f":"user","f":"admin"}'
  assert.deepEqual(rowTexts(recordOf(json), '', Array.from('abcdefg')).slice(1), [
    '"1"',
    '12345678901234567890',
    '"null"',
    'null',
    '""',
    'user<·>admin',
    '<–>',
  ])
})

test('a row shows the match and the chosen fields, however late in the value they come', () => {
  const text = recordOf(`${'x'.repeat(5_000)}needle${'y'.repeat(500)}`, { form: 'text' })
  assert.equal(rowTexts(text, 'needle')[1], `<…>${'x'.repeat(24)}[needle]${'y'.repeat(170)}<…>`)
  assert.equal(rowTexts(text)[1], `${'x'.repeat(200)}<…>`)
  const json = recordOf(JSON.stringify({ padding: 'x'.repeat(5_000), user: { name: 'Ada' } }))
  assert.equal(rowTexts(json, 'name:ada', ['user.name'])[1], '[Ada]')
})

test('any column survives the address', () => {
  const names = fc.uniqueArray(fc.string({ unit: fc.constantFrom(...Array.from('a.,"\\&#% ü')) }), {
    maxLength: 5,
  })
  fc.assert(
    fc.property(names, (columns) => {
      assert.deepEqual(columnsIn(new URLSearchParams(fragmentOf(columnsView(columns)).slice(1))), columns)
    }),
  )
})

test('an edit keeps the line breaks around it, and new lines end like the first', () => {
  assert.equal(afterEdit('a\rb\r\nc\n', 'a\nbX\nc\n', 4), 'a\rbX\r\nc\n')
  assert.equal(afterEdit('a\r\nb', 'a\nb\n', 4), 'a\r\nb\r\n')
  assert.equal(afterEdit('a\n\r\nb', 'a\nb', 1), 'a\r\nb')
  assert.equal(afterEdit('a\n\r\nb', 'a\nb', 2), 'a\nb')
  const lines = fc.string({ unit: fc.constantFrom('a', '\r', '\n', '😀') })
  fc.assert(
    fc.property(lines, lines, (before, after) => {
      fc.pre(!(before.endsWith('\r') && after.startsWith('\n')))
      const edited = `${asInTextArea(before)}a`
      return afterEdit(before + after, edited + asInTextArea(after), edited.length) === `${before}a${after}`
    }),
  )
})

test('an exported line keeps every digit, and stays one line', () => {
  const record = recordOf('{"id":12345678901234567890,\n"a":"\u2028"}', {
    appendedAt: '2026-02-01T00:00:00.000Z',
  })
  assert.equal(
    jsonLine(record),
    '{"topic":"t","partition":0,"offset":0,"timestamp":"2026-01-31T12:00:00.000Z",' +
      '"value":{"id":12345678901234567890, "a":"\\u2028"}}\n',
  )
})

test('no cell of a CSV file is a formula', () => {
  const cellOf = (key: string) => /,0,0,(.*),"json"/s.exec(csvLine(recordOf('1', { key }), []))?.[1]
  for (const key of ['=1+1', '+A1', '-A1', '@SUM(A1)', '\t=1', '\r=1', ' =1', '＝1', '"=1'])
    assert.match(cellOf(key)!, /^"'/, key)
  assert.deepEqual(['a;=1', 'a,"b"', '-12.5', '12345678901234567890'].map(cellOf), [
    `"a;'=1"`,
    '"a,""b"""',
    '-12.5',
    "'12345678901234567890",
  ])
  assert.match(csvHeader(['=cmd']), /,"'=cmd",/)
  assert.match(csvLine(recordOf('{"a":{"b":"=1"}}'), ['a.b']), /,"'=1","json",/)
})
