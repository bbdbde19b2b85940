import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { CommandError } from '../../../src/cli/process/errors.ts'
import { recordOfLine } from '../../../src/cli/transfer/record-line.ts'

const KEPT = {
  config: {
    partitioner: 'crc32',
    priorities: null,
    cleanup: 'delete',
    keyIndex: false,
    keyPlacement: 'checked',
  },
  partitionCount: 4,
  isRepartitioned: false,
  keylessCount: 0,
} as const

describe('recordOfLine', () => {
  test('treats null as an absent field', () => {
    const line = '{"partition":null,"key":null,"value":null,"text":"a","contentType":null}'
    assert.equal(recordOfLine(line, 1, { ...KEPT }).json, '{"text":"a","partition":0}')
    assert.equal(recordOfLine('{"value":null}', 1, { ...KEPT }).json, '{"value":null,"partition":0}')
  })

  test('keeps the source text of batch fields and drops topic and offset', () => {
    const line =
      '{"topic":"t","partition":2,"offset":7,"timestamp":"2026-01-31T12:00:00.000Z","key":"k","value":{"n": 12345678901234567890},"headers":{"a":"b"}}'
    assert.deepEqual(recordOfLine(line, 1, KEPT), {
      lineNumber: 1,
      partition: 2,
      isChosen: false,
      json: '{"key":"k","value":{"n": 12345678901234567890},"headers":{"a":"b"},"timestamp":"2026-01-31T12:00:00.000Z","partition":2}',
    })
  })

  test('chooses a partition if the line has none, or with --repartition', () => {
    const places = (line: string, isRepartitioned: boolean): number[] => {
      const placement = { ...KEPT, isRepartitioned }
      // The lines in between may be blank or have keys.
      return [2, 4, 6, 8, 10].map((number) => recordOfLine(line, number, placement).partition)
    }
    assert.deepEqual(places('{"text":"a"}', false), [0, 1, 2, 3, 0])
    const [place = -1, ...others] = places('{"key":"ada","text":"a","partition":1}', true)
    assert.ok(others.every((other) => other === place))
    assert.equal(
      recordOfLine('{"key":"ada","partition":77}', 1, { ...KEPT, isRepartitioned: true }).partition,
      place,
    )
  })

  test('rejects an invalid record with its line number', () => {
    for (const [line, why] of [
      ['{"text":', /^Line 3 is not JSON\.$/],
      ['[1]', /^Line 3 is not an object\.$/],
      ['{"problem":{"status":410}}', /^Line 3 is a problem/],
      ['{"txt":"a"}', /^Line 3 has an unknown field 'txt'\.$/],
      ['{"text":"a","partition":4}', /^Line 3 has partition 4, but the partition count is 4\.$/],
    ] as const)
      assert.throws(
        () => recordOfLine(line, 3, KEPT),
        (error) => error instanceof CommandError && why.test(error.message),
        line,
      )
  })
})

test('keys are hashed with the partitioner of the topic, in either encoding', () => {
  for (const line of ['{"key":"abc"}', '{"keyBase64":"YWJj"}'])
    assert.equal(
      recordOfLine(line, 1, {
        ...KEPT,
        config: { ...KEPT.config, partitioner: 'murmur2' },
        partitionCount: 1_000,
      }).partition,
      107,
    )
})
