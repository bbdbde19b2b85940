import assert from 'node:assert/strict'
import { test } from 'node:test'

import { rowOf } from '../../../console/records/tail/rows.ts'
import { parseFilter, type Term } from '../../../console/records/values/filter.ts'
import { jsonTokens } from '../../../console/records/values/json.ts'
import { marked, matches } from '../../../console/records/values/match.ts'

const RECORD = {
  key: 'LIT',
  headers: { Source: 'usgs' },
  isJson: true,
  text: `{"date":"2001/01/12 21:52","delay":75,"origin":"ORD","gate":null,"id":12345678901234567890,"key":"inner",
    "crew":[{"name":"Ada Lovelace"},{"name":"J\\u00fcrgen"}],"a b":1.50}`,
}

function termsOf(filter: string): readonly Term[] {
  const parsed = parseFilter(filter)
  assert.ok('terms' in parsed, filter)
  return parsed.terms
}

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
  for (const filter of matching) assert.ok(matches(termsOf(filter), RECORD), filter)
  assert.ok(
    matches(termsOf('key:123e4567'), { ...RECORD, key: '123e4567' }),
    'This id reads as an infinite number.',
  )
  const others = [
    'delay>75',
    'delay>60 origin:PHX',
    'origin:OR',
    'origin:OR*RD',
    '-key:LIT',
    'key:inner',
    'gate>0',
  ]
  for (const filter of [...others, 'name:*', 'id:12345678901234567891', 'header.kind:*', '-"ada love"'])
    assert.ok(!matches(termsOf(filter), RECORD), filter)
})

test('text has no fields', () => {
  assert.ok(matches(termsOf('origin'), { ...RECORD, isJson: false }))
  assert.ok(!matches(termsOf('origin:ORD'), { ...RECORD, isJson: false }))
})

test('a mistake says what to write instead', () => {
  const mistakes = {
    'delay > 60': 'Write the field directly before >, without a space: delay>60.',
    'origin: ORD': 'Write a value directly after origin:, without a space.',
    'origin!=ORD': 'Write -origin:ORD to exclude these records.',
    'delay:>60': 'Write delay>60 to compare.',
    'city:"New York': 'A quote is not closed. Add the second ".',
    'a AND b': 'Leave out AND: a record must match all terms anyway.',
    'a OR b': 'There is no OR. Search for one alternative at a time.',
  }
  for (const [filter, mistake] of Object.entries(mistakes)) assert.deepEqual(parseFilter(filter), { mistake })
})

test('the matching fields and texts are marked', () => {
  const terms = termsOf('delay>60 love -origin:PHX')
  const marks = [...jsonTokens(RECORD.text)]
    .flatMap((token) => marked(terms, token))
    .filter((token) => token.isMarked)
  assert.deepEqual(
    marks.map(({ text }) => text),
    ['75', 'Love'],
  )
})

test('a row begins shortly before a match that would be out of sight', () => {
  const head = `${'x'.repeat(500)}needle${'y'.repeat(500)}`
  const entry = {
    partition: 0,
    offset: 0,
    timeMs: 0,
    key: '',
    form: 'text',
    size: head.length,
    head,
  } as const
  const texts = (filter: string) =>
    rowOf(entry, [], termsOf(filter))
      .cells.flat()
      .map(({ text }) => text)
  assert.deepEqual(texts('needle'), ['…', 'x'.repeat(24), 'needle', 'y'.repeat(170)])
  assert.deepEqual(texts(''), ['x'.repeat(200)])
})
