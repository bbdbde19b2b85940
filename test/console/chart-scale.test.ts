import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ageTicks, labelWidth, placeLabels, valueTicks } from '../../console/ui/chart-scale.ts'

test('the ticks of values are round, and cover the largest value', () => {
  assert.deepEqual(valueTicks(0), [0, 1])
  assert.deepEqual(valueTicks(2.3), [0, 1, 2, 3])
  assert.deepEqual(valueTicks(61), [0, 20, 40, 60, 80])
  assert.deepEqual(valueTicks(12_345), [0, 5_000, 10_000, 15_000])
})

test('the ticks of time are round at every width', () => {
  const texts = (minutes: number, width: number) => ageTicks(minutes * 60_000, width).map(({ text }) => text)
  assert.deepEqual(texts(0.75, 400), ['now', '15 s ago', '30 s ago', '45 s ago'])
  assert.deepEqual(texts(1.5, 340), ['now', '30 s ago', '1 min ago', '1 min 30 s ago'])
  assert.deepEqual(texts(15, 340), ['now', '5 min ago', '10 min ago', '15 min ago'])
  assert.deepEqual(texts(15, 0), ['now'])
})

test('labels stay in their row and never overlap, and the latest mark has one', () => {
  for (let distance = 0; distance < 200; distance += 7) {
    const marks = [0, 1, 2, 3, 4].map((index) => ({
      x: 800 - index * distance,
      text: `broker ${10 ** index} down`,
    }))
    const placed = placeLabels(marks, 70, 820).sort((a, b) => a.x - b.x)
    assert.ok(placed.some(({ text }) => text === 'broker 1 down'))
    let end = 70
    for (const { x, text } of placed) {
      assert.ok(x >= end, `${text} at a distance of ${distance}`)
      end = x + labelWidth(text)
    }
    assert.ok(end <= 820)
  }
})
