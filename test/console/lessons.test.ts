import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stepsOf } from '../../console/diagram/scene.ts'
import { sceneOfRun, snapshotAt } from '../../console/learn/lab/run.ts'
import { conflictIn, leadersIn, type Snapshot } from '../../console/learn/lab/snapshot.ts'
import { feedbackOf, runLesson } from '../../console/learn/lesson.ts'
import { LESSONS } from '../../console/learn/lessons.ts'

/** Each broker's role, promise and log. Chosen records are in capitals. */
function cardsOf({ brokers }: Snapshot): string[] {
  return brokers.map(({ role, promised, log }) =>
    `${role} ${promised} ${log.map(({ value, isChosen }) => (isChosen ? value.toUpperCase() : value)).join('')}`.trim(),
  )
}

function open(number: number, fragment = '') {
  const lesson = LESSONS[number - 1]!
  const run = runLesson(lesson, fragment)
  const end = run.history.at(-1)!
  const scene = sceneOfRun(run)
  const shown = scene.items.flatMap((item) => {
    if (item.kind === 'sync') return []
    return item.kind === 'arrow'
      ? `${item.from}>${item.to} ${item.label}${item.isLost ? ' lost' : ''}`
      : `${item.broker ?? 'all'} ${item.label}`
  })
  return {
    run,
    end,
    cards: cardsOf(end),
    answers: end.requests.map(({ value, answer }) => `${value} ${answer}`),
    phases: scene.phases.map(({ title }) => title),
    feedback: feedbackOf(lesson, run),
    /** Asserts that the diagram has these items in this order, possibly with others between them. */
    shows(...wanted: string[]): void {
      let next = 0
      for (const item of shown) if (item === wanted[next]) next++
      assert.equal(wanted[next], undefined, shown.join('\n'))
    },
  }
}

const solved = (number: number) => open(number, LESSONS[number - 1]!.question.solution)

test('no question is answered before the reader has tried, and each solution answers it', () => {
  assert.equal(LESSONS.length, 9)
  for (let number = 1; number <= 9; number++) {
    assert.equal(open(number).feedback, undefined, `lesson ${number}`)
    assert.notEqual(solved(number).feedback, undefined, `lesson ${number}`)
  }
})

test('lesson 1: two promises make a leader, and the last broker does not lead', () => {
  const { shows, cards } = open(1)
  shows('1>2 prepare', '2>1 promise', '1 leads', '3>1 promise', '1>2 synchronize')
  assert.deepEqual(cards, ['leader 1.1.1', 'follower 1.1.1', 'follower 1.1.1'])
  assert.deepEqual(solved(1).cards, ['down 1.1.1', 'down 1.2.2', 'follower 1.2.2'])
  solved(1).shows('1 down', '2 leads', '2 down', '3 no majority')
  assert.equal(open(1, 'kill1@100').feedback, undefined)
  assert.match(open(1, 'kill2@100,kill3@160').feedback!, /^No\./)
  assert.match(open(1, 'kill1@100,kill2@1400,kill3@2600').feedback!, /^No\./)
})

test('lesson 2: the producer waits for two disks, not for three', () => {
  const { shows, end } = open(2)
  shows('1>2 accept a', '2>1 accepted', '1 a chosen', '3>1 accepted')
  assert.ok(LESSONS[1]!.story.includes(`after ${end.requests[0]?.tookMs} ms`))
  assert.match(solved(2).feedback!, /\*\*b\*\* took 44 ms/)
  assert.equal(open(2, 'propose:a@2,propose:b@150').feedback, undefined)
})

test('lesson 3: a promise carries the stored record to a leader that never saw it', () => {
  const { shows, run, cards, answers, phases } = open(3)
  assert.deepEqual(cardsOf(snapshotAt(run, 500)), ['down 1.1.1 A', 'follower 1.1.1', 'follower 1.1.1 a'])
  shows('1>2 accept a lost', '1 a chosen', '1 down', '2>3 pre-vote', '3>2 promise: a', '2 leads')
  assert.deepEqual(phases, ['Accept', 'Silence', 'Pre-vote', 'Promise', 'Synchronize'])
  assert.deepEqual(cards, ['down 1.1.1 A', 'leader 1.2.2 A', 'follower 1.2.2 A'])
  assert.deepEqual(answers, ['a stored'])
  assert.deepEqual(solved(3).cards, ['leader 1.2.1 A', 'follower 1.2.1 A', 'down 1.1.1 a'])
  assert.match(open(3, 'propose:a@2,kill1@19,kill3@300,start3@1400').feedback!, /^You can’t/)
  assert.equal(open(3, 'propose:a@2,kill1@19,kill3@300').feedback, undefined)
  assert.match(open(3, 'propose:a@2,kill1@19,kill3@19,start1@3000').feedback!, /^You can’t/)
})

test('lesson 4: the higher ballot wins, and the old leader follows it', () => {
  const { shows, run, cards } = open(4)
  assert.ok(
    run.history.some((each) => cardsOf(each).join() === 'down 1.1.1 A,candidate 1.2.2 A,candidate 1.2.3 A'),
  )
  shows('2>3 prepare', '3>2 prepare', '3>2 rejected', '2>3 promise', '3 leads')
  assert.deepEqual(cards, ['down 1.1.1 A', 'follower 1.2.3 A', 'leader 1.2.3 A'])
  assert.equal(solved(4).cards[0], 'follower 1.2.3 A')
  assert.match(open(4, 'kill1@2,kill3@1288,start1@2360').feedback!, /^Only by winning/)
})

test('lesson 5: a record with one copy is erased or chosen, and its producer hears neither', () => {
  const { shows, run, cards, answers } = open(5)
  const silence = snapshotAt(run, LESSONS[4]!.question.rewindToMs!)
  assert.deepEqual(cardsOf(silence), ['down 1.1.1 Ab', 'follower 1.1.1 A', 'follower 1.1.1 A'])
  shows(
    '1>2 accept b lost',
    '1>3 accept b lost',
    '1 down',
    '2 leads',
    '1 starts',
    '2>1 synchronize',
    '1 b erased',
  )
  assert.deepEqual(cards, ['follower 1.2.2 A', 'leader 1.2.2 A', 'follower 1.2.2 A'])
  assert.deepEqual(answers, ['a stored', 'b unknown'])
  assert.deepEqual(solved(5).cards, ['leader 1.2.1 AB', 'follower 1.2.1 AB', 'follower 1.2.1 AB'])
  assert.deepEqual(solved(5).answers, answers)
})

test('lesson 6: of two leaders, only the one with a majority gets a record chosen', () => {
  const { shows, run, cards, answers } = open(6)
  assert.ok(run.history.some((each) => leadersIn(each).length === 2))
  shows('all links cut', '2>1 accepted', '3 leads', '3 c chosen', '1 steps down')
  assert.deepEqual(cards.slice(1, 4), ['follower 1.1.1 Ab', 'leader 1.2.3 AC', 'follower 1.2.3 AC'])
  assert.deepEqual(answers, ['a stored', 'b waiting', 'c stored'])
  assert.ok(solved(6).cards.every((card) => card.endsWith('1.2.3 AC')))
  assert.deepEqual(solved(6).answers, ['a stored', 'b replaced', 'c stored'])
})

test('lesson 7: a returning broker fetches what it missed, and erases nothing', () => {
  const { shows, cards } = open(7)
  shows(
    '2 starts',
    '2>1 promise',
    '1>2 catch up',
    '2>1 fetch',
    '1>2 records: a b c',
    '2>1 promise',
    '1>2 synchronize',
  )
  assert.deepEqual(cards, ['leader 1.1.1 ABC', 'follower 1.1.1 ABC', 'follower 1.1.1 ABC'])
  assert.deepEqual(solved(7).cards, ['down 1.1.1 ABC', 'follower 1.2.3 ABC', 'leader 1.2.3 ABC'])
  assert.match(open(7, 'kill1@100,start2@160').feedback!, /^No\./)
  assert.equal(open(7, 'start2@300,kill1@500').feedback, undefined)
})

test('lesson 8: with half as a quorum, slot 2 gets two records; with a majority it gets none', () => {
  const { end, cards, answers } = open(8)
  assert.deepEqual(cards, ['leader 1.1.1 AB', 'follower 1.1.1 AB', 'leader 1.2.3 AC', 'follower 1.2.3 AC'])
  assert.deepEqual(answers, ['a stored', 'b stored', 'c stored'])
  assert.equal(conflictIn(end), 2)
  assert.equal(conflictIn(open(8, `${LESSONS[7]!.script},restore1234-1234@1300`).end), 2)
  assert.equal(conflictIn(solved(8).end), 0)
  assert.deepEqual(solved(8).answers, ['a stored', 'b waiting', 'c refused'])
})

test('lesson 9: a cluster of any size stores records until it loses its majority', () => {
  for (const [index, bearable] of [0, 0, 1, 1, 2, 2, 3].entries()) {
    const size = index + 1
    const after = (kills: number) => {
      const killed = Array.from({ length: kills }, (_, place) => `kill${place + 1}@100`)
      return open(9, [`brokers:${size}`, ...killed, 'propose:a@3000'].join())
    }
    assert.deepEqual(after(bearable).answers, ['a stored'])
    assert.equal(after(bearable).feedback, undefined)
    assert.match(after(bearable + 1).feedback!, new RegExp(`can lose ${bearable || 'none'} `))
  }
})

test('lesson 1 has single sentences, at moments at which something happens, from the start to the end', () => {
  const steps = LESSONS[0]!.steps!
  const scene = sceneOfRun(open(1).run)
  assert.deepEqual([steps[0]?.[0], steps.at(-1)?.[0]], [scene.fromMs, scene.toMs])
  for (const [atMs, sentence] of steps) {
    assert.ok(stepsOf(scene).includes(atMs), sentence)
    assert.doesNotMatch(sentence, /[.?!] /)
    assert.equal(leadersIn(snapshotAt(open(1).run, atMs)).length, atMs < 20 ? 0 : 1, sentence)
  }
})
