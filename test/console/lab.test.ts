import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  ACTIONS_MAX,
  formatSituation,
  parseActions,
  parseSituation,
  TIME_MAX_MS,
  withDeed,
  type Situation,
} from '../../console/learn/lab/actions.ts'
import { run, snapshotAt, type Run } from '../../console/learn/lab/run.ts'
import { chosenIn, holdersOf } from '../../console/learn/lab/snapshot.ts'
import { Random } from '../support/random.ts'
import { randomSituation } from './random-situation.ts'

const USUAL: Situation = { size: 3, quorum: 'majority', actions: parseActions('propose:a@100', 3) }
const parse = (fragment: string): Situation => parseSituation(fragment, USUAL, ['size', 'quorum'])

/** Whether two different records were ever known as chosen in one slot, even at different times. */
function disagrees({ history }: Run): boolean {
  const first: string[] = []
  return history.some((snapshot) =>
    chosenIn(snapshot).some((values, index) => values.some((value) => value !== (first[index] ??= value))),
  )
}

test('random actions never break agreement, and the repaired cluster has every stored record', () => {
  const answers = new Set<string>()
  for (let seed = 1; seed <= 84; seed++) {
    const situation = randomSituation(seed, 1 + (seed % 7))
    const done = run(situation)
    const link = `seed ${seed}: /console/learn/9#${formatSituation(situation, { ...USUAL, size: 5 })}`
    assert.ok(!disagrees(done), link)
    assert.ok(
      done.history.every(({ brokers }) => brokers.every(({ role }) => role !== 'halted')),
      link,
    )
    const end = done.history.at(-1)!
    assert.equal(end.requests.at(-1)?.answer, 'stored', link)
    for (const { value, answer, slot = 0 } of end.requests) {
      answers.add(answer)
      if (answer === 'stored') assert.deepEqual(chosenIn(end)[slot - 1], [value], link)
      if (answer === 'refused' || answer === 'replaced') assert.deepEqual(holdersOf(end, value), [], link)
    }
  }
  for (const answer of ['stored', 'refused', 'replaced', 'unknown']) assert.ok(answers.has(answer), answer)
})

test('the same random actions break agreement if half is a quorum', () => {
  const seeds = Array.from({ length: 100 }, (_, index) => index + 1)
  assert.ok(seeds.some((seed) => disagrees(run(randomSituation(seed, 2, 'half')))))
})

test('a link reproduces its run exactly', () => {
  for (let size = 1; size <= 7; size++) {
    const situation = randomSituation(size, size, size === 4 ? 'half' : 'majority')
    assert.deepEqual(run(parse(formatSituation(situation, USUAL))), run(situation))
  }
  assert.equal(formatSituation(USUAL, USUAL), '')
  assert.deepEqual(parse(formatSituation({ ...USUAL, actions: [] }, USUAL)).actions, [])
  assert.deepEqual(parse('kill1%40120%2Cpropose%3Ac%40140'), parse('kill1@120,propose:c@140'))
})

test('an action changes nothing before its time, and drops the later actions', () => {
  const before = run(parse('propose:a@100,kill1@200,start1@1500'))
  const situation = withDeed(before.situation, { kind: 'kill', broker: 2 }, 110)!
  assert.equal(formatSituation(situation, USUAL), 'propose:a@100,kill2@110')
  assert.deepEqual(snapshotAt(run(situation), 109), snapshotAt(before, 109))
})

test('a kill loses the write that is not durable yet', () => {
  const holders = (link: string): number[] => holdersOf(run(parse(link)).history.at(-1)!, 'a')
  assert.deepEqual(holders('brokers:1,propose:a@100,kill1@105,start1@200'), [])
  assert.deepEqual(holders('brokers:1,propose:a@100,kill1@106,start1@200'), [1])
})

test('a hostile link gives a bounded situation that runs', () => {
  const ignored =
    'kill4@1,kill0@1,kill@1,kill12@1,cut1@1,cut1-9@1,propose@1,propose:<b>@1,kill1@-5,kill1@1e3,kill1@99999,%,__proto__@1,brokers:99'
  assert.deepEqual(parse(ignored), USUAL)
  assert.deepEqual(parseSituation('brokers:7,quorum:half', USUAL, []), USUAL)
  assert.equal(parse('propose:a@1,propose:a@2').actions.length, 1)
  assert.equal(parse('lose@1,'.repeat(1e6)).actions.length, ACTIONS_MAX)
  assert.equal(withDeed(USUAL, { kind: 'lose' }, TIME_MAX_MS + 1), undefined)

  const random = new Random(1)
  const pieces =
    'kill start cut restore propose lose slow 1 2 7 12 - : a b @0 @40 @1500, @3, , , brokers:2, quorum:half, %ff'.split(
      ' ',
    )
  for (let count = 0; count < 100; count++)
    run(parse(Array.from({ length: 600 }, () => random.pick(pieces)).join('')))

  // A follower without a link to its leader polls forever, so this cluster never comes to rest.
  const { events } = run(parse(`brokers:7,cut1-234@100,lose@${TIME_MAX_MS}`))
  assert.ok(events.at(-1)!.atMs <= TIME_MAX_MS + 10_000)
})
