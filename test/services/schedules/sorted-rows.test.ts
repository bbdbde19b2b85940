import assert from 'node:assert/strict'
import { SortedRows } from '../../../src/services/schedules/sorted-rows.ts'
import { Random } from '../../support/random.ts'
import { test } from '../../support/runner/tiers.ts'

test('rows stay sorted while their chunks split and empty @long', () => {
  type Row = [number, number, number]
  const [rows, model, random] = [new SortedRows<Row>(3), new Map<number, Row>(), new Random(1)]
  for (const addRate of [0.9, 0.5, 0]) {
    for (let step = 0; step < 10_000; step++) {
      const key = random.integer(2_000)
      const row: Row = [Math.floor(key / 50), key % 50, step]
      assert.deepEqual(rows.get(row[0], row[1]), model.get(key))
      if (model.delete(key)) rows.delete(row[0], row[1])
      if (!random.chance(addRate)) continue
      model.set(key, row)
      rows.add(row)
    }
    const sorted = [...model].sort(([a], [b]) => a - b).map(([, row]) => row)
    assert.deepEqual([rows.size, rows.first, rows.from(0, 0, Infinity)], [model.size, sorted[0], sorted])
    assert.deepEqual(rows.from(20, 0, 300), sorted.filter(([first]) => first >= 20).slice(0, 300))
  }
})
