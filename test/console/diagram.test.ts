import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { DiagramEvent } from '../../console/diagram/events.ts'
import { overlaps } from '../../console/diagram/labels.ts'
import { layoutOf } from '../../console/diagram/layout.ts'
import { itemsAt, sceneOf, stepsOf, type Scene } from '../../console/diagram/scene.ts'
import { timeScale } from '../../console/diagram/time-scale.ts'
import { run, sceneOfRun } from '../../console/learn/lab/run.ts'
import { runLesson } from '../../console/learn/lesson.ts'
import { LESSONS } from '../../console/learn/lessons.ts'
import { randomSituation } from './random-situation.ts'

const span = (fromMs: number, toMs: number) => ({ fromMs, toMs })
const arrowsOf = ({ items }: Scene) => items.filter((item) => item.kind === 'arrow')

/** The events of a lesson as real brokers would report them: without the facts that only a simulation knows. */
function asReported(lesson: number): DiagramEvent[] {
  return runLesson(LESSONS[lesson - 1]!, '').events.flatMap((event) => {
    if (event.kind === 'note' || event.atMs < 0) return []
    const { values: _values, isLost: _isLost, isAnswered: _isAnswered, ...reported } = event
    return [reported]
  })
}

test('busy time is to scale, and idle time is folded', () => {
  const spans = [span(0, 10), span(10, 40), span(5000, 5010)]
  const { at, length, folds } = timeScale({ spans, minimums: [], length: 540, busyLengthMin: 0 })
  assert.deepEqual(
    [0, 10, 40, 5000, 5010].map((ms) => Math.round(at(ms))),
    [0, 100, 400, 440, 540],
  )
  assert.deepEqual(
    folds.map(({ fromMs, toMs }) => [fromMs, toMs]),
    [[40, 5000]],
  )
  assert.deepEqual([at(-1), at(9999)], [0, length])
})

test('a short phase gets room for its title, and a crowded scale grows', () => {
  const spans = [span(0, 1), span(1, 100)]
  const titled = timeScale({
    spans,
    minimums: [{ ...span(0, 1), length: 80 }],
    length: 500,
    busyLengthMin: 0,
  })
  assert.deepEqual([titled.at(1), titled.length].map(Math.round), [80, 500])
  assert.equal(Math.round(timeScale({ spans, minimums: [], length: 500, busyLengthMin: 900 }).length), 900)
})

test('labels never overlap or leave the picture, with 1 to 7 brokers, wide and on a phone', () => {
  const scenes = [
    sceneOf([1], []),
    ...LESSONS.flatMap((lesson) =>
      ['', lesson.question.solution].map((link) => sceneOfRun(runLesson(lesson, link))),
    ),
    ...[1, 2, 3, 4, 5, 6, 7].map((size) => sceneOfRun(run(randomSituation(size, size)))),
  ]
  for (const scene of scenes) {
    for (const available of [348, 600, 1240]) {
      const { labels, shapes, width, height, isVertical } = layoutOf(scene, available)
      assert.equal(isVertical, available === 348)
      if (isVertical) assert.equal(width, available)
      for (const { x, y } of shapes.flatMap(({ line }) => line))
        assert.ok(x >= 0 && x <= width && y >= 0 && y <= height)
      for (const [index, label] of labels.entries()) {
        assert.ok(
          label.x >= 0 && label.x + label.width <= width && label.y + label.height <= height,
          label.text,
        )
        assert.equal(
          labels.slice(index + 1).find((other) => overlaps(label, other))?.text,
          undefined,
          label.text,
        )
      }
    }
  }
})

test('each lesson names all its phases, marks and kinds of messages', () => {
  for (const lesson of LESSONS) {
    const scene = sceneOfRun(runLesson(lesson, ''))
    for (const width of [348, 874]) {
      const texts = layoutOf(scene, width).labels.map(({ text }) => text)
      const wanted = [
        ...scene.phases.map(({ title }) => title),
        ...scene.items.flatMap((item) => (item.kind === 'sync' ? [] : item.label)),
      ]
      assert.deepEqual(
        wanted.filter((text) => !texts.includes(text)),
        [],
        `${lesson.title} at ${width} px`,
      )
    }
  }
})

test('a reported trace shows the leader, the lost message and the phases', () => {
  const scene = sceneOf([1, 2, 3], asReported(3))
  assert.deepEqual(
    scene.leads.map(({ broker, toMs }) => [broker, toMs]),
    [
      [1, 19],
      [2, Infinity],
    ],
  )
  assert.deepEqual(
    arrowsOf(scene)
      .filter(({ isLost }) => isLost)
      .map(({ sentence }) => sentence),
    [
      'Broker 1 to broker 2, lost on the way: Write slot 1 to your disk, unless you promised a ballot above 1.1.1.',
    ],
  )
  assert.deepEqual(
    scene.phases.map(({ title }) => title),
    ['Accept', 'Silence', 'Pre-vote', 'Promise', 'Synchronize'],
  )
})

test('the messages of a killed broker are drawn although its own events are gone', () => {
  const scene = sceneOf(
    [1, 2, 3],
    asReported(2).filter(({ broker }) => broker !== 1),
    0,
  )
  assert.deepEqual(
    arrowsOf(scene).map(({ from, to, label, isLost }) => `${from}>${to} ${label} ${isLost}`),
    [
      '1>2 accept slot 1',
      '1>3 accept slot 1',
      '2>1 accepted',
      '1>2 chosen',
      '1>3 chosen',
      '3>1 accepted',
    ].map((text) => `${text} false`),
  )
  assert.equal(scene.leads[0]?.broker, 1)
  assert.equal(scene.phases[0]?.title, 'Accept')
})

test('each step of a replay has a sentence', () => {
  const scene = sceneOfRun(runLesson(LESSONS[1]!, ''))
  const sentences = stepsOf(scene)
    .slice(1)
    .map((ms) =>
      itemsAt(scene, ms)
        .map(({ sentence }) => sentence)
        .join(' '),
    )
  assert.ok(sentences.every((sentence) => sentence.endsWith('.') || sentence.endsWith('.”')))
  assert.ok(
    sentences.some((sentence) =>
      /^Broker 2 to broker 1: .* “a” is chosen\. The producer hears “stored”\.$/.test(sentence),
    ),
  )
})
