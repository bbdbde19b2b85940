import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'

import type { Received } from '../../../console/records/tail/messages.ts'
import { searchable } from '../../../console/records/tail/received.ts'
import { Misses } from '../../../console/records/values/misses.ts'
import { parseFilter, type Term } from '../../../src/base/filter/parse.ts'
import { termFor } from '../../../console/records/values/terms.ts'
import { jsonTokens } from '../../../console/records/values/json.ts'
import { marked } from '../../../console/records/values/marks.ts'
import { matchesFilter } from '../../../src/base/filter/match.ts'
import { recordOf } from './record-of.ts'

const TEXT = `{"date":"2001/01/12 21:52","delay":75,"origin":"ORD","gate":null,"id":12345678901234567890,"key":"inner",
    "crew":[{"name":"Ada Lovelace","id":1},{"name":"J\\u00fcrgen"}],"a b":1.50}`
const RECORD = recordOf(TEXT, { key: 'LIT', headers: { Source: 'usgs' } })

function termsOf(filter: string): readonly Term[] {
  const parsed = parseFilter(filter)
  assert.ok('terms' in parsed, `${filter}: ${JSON.stringify(parsed)}`)
  return parsed.terms
}
const finds = (filter: string, record: Received) => matchesFilter(termsOf(filter), searchable(record))

test('a record matches if all terms hold', () => {
  const matching = [
    '',
    'delay>60 origin:ORD -destination:PHX key:LIT header.source:usgs "ada love"',
    'delay>=75 delay<=75 delay=75.0 delay>-1',
    'origin:ord origin:O* origin:*R* gate:* gate:null',
    'date>2001/01/12 date<"2001/01/12 22:00"',
    'crew.name:"Ada Lovelace" crew.name:jürgen jürgen',
    'id:12345678901234567890 id>12345678901234567889',
    '"key":inner "a b":1.5 lit',
  ]
  for (const filter of matching) assert.ok(finds(filter, RECORD), filter)
  assert.ok(finds('key:123e4567', { ...RECORD, key: '123e4567' }), 'This id reads as an infinite number.')
  const others = [
    'delay>75',
    'delay>60 origin:PHX',
    'origin:OR',
    'origin:OR*RD',
    '-key:LIT',
    'key:inner',
    'gate>0',
  ]
  for (const filter of [
    ...others,
    'id:1',
    'ame:*',
    'id:12345678901234567891',
    'header.kind:*',
    '-"ada love"',
  ])
    assert.ok(!finds(filter, RECORD), filter)
})

test('a filter finds what is plainly in a record', () => {
  const json = (value: unknown) => recordOf(JSON.stringify(value))
  const text = (value: string) => recordOf(value, { form: 'text' })
  const cases: [Received, ...filters: string[]][] = [
    [
      json({ url: 'https://shop.example/o?id=7&a=b' }),
      'https://shop.example/o?id=7&a=b',
      'url:https://shop*',
    ],
    [recordOf('{"url":"https:\\/\\/shop.example\\/o"}'), 'https://shop.example/o'],
    [json({ urn: 1, ref: 'urn:order:4711' }), 'urn:order:4711', 'ref:urn:order:4711'],
    [
      json({ at: '2026-12-25T10:00:00Z' }),
      '2026-12-25T10:00:00Z',
      '10:00',
      'at:2026-12-25',
      'at<=2026-12-25',
    ],
    [json({ at: '2026-12-25T11:00:00+01:00' }), 'at:2026-12-25T10:00:00.000Z', 'at<2026-12-25T10:30:00Z'],
    [json({ at: Date.UTC(2026, 11, 25, 10) }), 'at:2026-12-25', 'at>"2026-12-25 09:59"'],
    [
      json({ orderId: 4711 }),
      'ORDERID:4711',
      '"orderId": 4711,',
      '$.orderId=4711',
      '.orderId==4711.0',
      '47*1',
    ],
    [json({ items: [{ sku: 'a' }, { sku: 'b' }], tags: [] }), 'sku:b', 'items[].sku:b', 'items:b', 'tags:[]'],
    [
      json({ city: 'Zu\u0308rich', street: 'Große Straße' }),
      'city:Zürich',
      'zurich',
      'STRASSE',
      'street:gross*',
    ],
    [json({ name: 'ΟΔΟΣ İstanbul 東京' }), 'οδοσ', 'istanbul', '東京'],
    [json({ status: ' pa\u200bid\u00a0', note: 'two\n  words' }), 'status:paid', '"two words"', '"\\u200b"'],
    [json({ path: 'C:\\temp\\Users', said: 'a "b"' }), 'C:\\temp', 'path:"C:\\temp\\Users"', '"a \\"b\\""'],
    [json({ amount: -12.5, flag: '--force', token: 'YWI=' }), '-12.5', 'amount<-.5', '--force', 'YWI='],
    [json({ payload: JSON.stringify({ user: { id: 7 } }) }), 'payload.user.id:7', 'user.id>6'],
    [json(JSON.stringify({ customer: 'ada' })), 'customer:ada'],
    [json({ header: { messageId: 5 } }), 'header.messageId:5'],
    [recordOf(`{"id":${'9'.repeat(400)}}`), `id>${'9'.repeat(399)}8`],
    [text('\ufeff{"customer":"ada"}'), 'customer:ada'],
    [
      text('12:00 INFO user=ada from ::1 <order> {"status":"paid"}'),
      'user=ada',
      '::1',
      '<order>',
      'status:paid',
    ],
    [text(`${'x'.repeat(200_000)}needle`), 'needle'],
    [
      recordOf('', { headers: { 'Trace-Id': 'abc-123' } }),
      'abc-123',
      'trace-id:abc-123',
      'header.trace-id:abc*',
    ],
    [
      recordOf('', { keyBase64: 'b2v/', headersBase64: { id: 'AP8=' } }),
      'key:b2v/',
      'KEY:ok*',
      'header.id:AP8=',
    ],
    [recordOf(Buffer.from('\x08\x96\x12\x03ada\xff', 'latin1'), { form: 'bytes' }), 'ada'],
    [recordOf(Buffer.from('\ufeffrefund', 'utf16le'), { form: 'bytes' }), 'refund'],
  ]
  for (const [record, ...filters] of cases)
    for (const filter of filters) {
      assert.ok(finds(filter, record), filter)
      assert.ok(!finds(filter, recordOf('{"other":"thing"}')), `${filter} in another record`)
    }
  assert.ok(!finds('at<2026-12-25', cases[2]![0]))
})

test('"Filter by this" finds its record, whatever the name and the value are', () => {
  const awkward = fc.string({ unit: fc.constantFrom(...Array.from('"\'\\*:=<>-,.[]$ \n\u200b\u0301aẞ1😀')) })
  fc.assert(
    fc.property(fc.oneof(awkward, fc.constant('key')), awkward, (name, value) => {
      const record = recordOf(JSON.stringify({ [name]: value }), { key: value })
      return finds(termFor(name, value), record) && finds(termFor(undefined, value), record)
    }),
    { numRuns: 2_000 },
  )
  assert.ok(!finds(termFor('origin', '*'), RECORD))
  const long = 'a "b" '.repeat(1_000)
  assert.ok(finds(termFor('note', long), recordOf(JSON.stringify({ note: long }))))
})

test('a search without a match names the term, what records have, and what may have been meant', () => {
  const missesOf = (filter: string) => {
    const misses = new Misses(termsOf(filter))
    for (const record of [RECORD, recordOf('{"origin":"PHX"}')]) misses.add(searchable(record))
    return misses
      .list(['delay', 'origin', 'crew.name'])
      .map(({ source, examples, instead }) => [source, examples, instead])
  }
  assert.deepEqual(missesOf('delay>1 orign:ORD'), [['orign:ORD', [], 'origin:ORD']])
  assert.deepEqual(missesOf('origin:LAX'), [['origin:LAX', ['ORD', 'PHX'], undefined]])
  assert.deepEqual(missesOf('name:ada'), [['name:ada', ['Ada Lovelace', 'Jürgen'], 'name:*ada*']])
  assert.deepEqual(missesOf('crew[0].id:1'), [['crew[0].id:1', [], 'crew.id:1']])
  assert.deepEqual(missesOf('key:inner'), [['key:inner', ['LIT'], '"key":inner']])
  assert.deepEqual(missesOf('delay>1 origin:PHX'), [])
})

test('a mistake says what to write instead', () => {
  const mistakes = {
    'delay > 60': 'Write the field directly before >, without a space: delay>60.',
    'origin: ORD':
      'Write a value directly after origin:, without a space. To search for this text, put it in quotes.',
    'origin!=ORD': 'Write -origin:ORD to exclude these records.',
    'delay:>60': 'Write delay>60 to compare. To search for this text, put it in quotes.',
    'city:"New York': 'A quote is not closed. Add the second ".',
    "city:'Rome'": 'In city:\'Rome\', use straight double quotes: city:"New York".',
    "city:'New York'": 'In city:\'New, use straight double quotes: city:"New York".',
    'total>100,5': 'Write the number without commas, and its fraction after a point: total>1000.5.',
    'total>100&&status:paid': 'Write a space instead of &&. To search for this text, put it in quotes.',
    'total:100..150': 'Write total>=100 total<=150 for a range. To search for this text, put it in quotes.',
    'value.total>100':
      'Write total>100: paths begin inside the value. If the value has a field named value, write "value.total".',
    'a AND b': 'Leave out AND: a record must match all terms anyway.',
    'a OR b': 'There is no OR. Search for one alternative at a time.',
  }
  for (const [filter, mistake] of Object.entries(mistakes))
    assert.equal((parseFilter(filter) as { mistake?: string }).mistake, mistake)
})

test('the matching fields and texts are marked', () => {
  const terms = termsOf('delay>60 love -origin:PHX')
  const marks = [...jsonTokens(TEXT)]
    .flatMap((token) => marked(terms, token))
    .filter((token) => token.isMarked)
  assert.deepEqual(
    marks.map(({ text }) => text),
    ['75', 'Love'],
  )
})
