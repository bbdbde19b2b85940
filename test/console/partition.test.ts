import assert from 'node:assert/strict'
import { test } from 'node:test'
import { leaderlessText, phaseCards, sourceText, storyText } from '../../console/partition/sentences.ts'
import { storyScene } from '../../console/partition/story-scene.ts'
import { storyOf, withStory, type Paxos, type PaxosEvent } from '../../console/partition/story.ts'

type Step = PaxosEvent['steps'][number]
const BALLOT = '1.1.3'
const SLOT = { firstSlot: 7, lastSlot: 7 }

function message(
  name: Step['message'] & {},
  from: string,
  to: string,
  sentMs: number,
  arrivedMs: number,
  more = {},
): Step[] {
  const fields = { message: name, ballot: BALLOT, commit: 6, ...SLOT, ...more }
  return [
    { kind: 'sent', atMs: sentMs, broker: from, peer: to, ...fields },
    { kind: 'received', atMs: arrivedMs, broker: to, peer: from, ...fields },
  ]
}

function story(type: PaxosEvent['type'], steps: Step[], more: Partial<PaxosEvent> = {}) {
  return storyOf({
    type,
    time: '2026-01-31T12:00:00.000Z',
    ballot: BALLOT,
    slot: 7,
    steps: steps.sort((a, b) => a.atMs - b.atMs),
    ...more,
  })
}

function state(states: readonly Paxos['replicas'][number]['state'][], more: Partial<Paxos> = {}): Paxos {
  const replicas = states.map((each, index) => ({
    broker: String(index + 1),
    state: each,
    inSync: each === 'leader' || each === 'synced',
  }))
  return {
    ballot: BALLOT,
    leader: '3',
    voters: replicas.map(({ broker }) => broker),
    inSyncNeeded: 2,
    replicas,
    leaderships: [],
    ...more,
  } as Paxos
}

const HEALTHY = state(['synced', 'synced', 'leader'])

/** The leader's own disk is the slowest. */
const PATH = story('slot', [
  { kind: 'syncing', atMs: 0, broker: '3', id: 1, ballot: '0', ...SLOT },
  ...message('accept', '3', '1', 0, 1),
  ...message('accept', '3', '2', 0, 2),
  ...message('accepted', '1', '3', 4, 5),
  ...message('accepted', '2', '3', 8, 9),
  { kind: 'chosen', atMs: 9, broker: '3', ballot: BALLOT, ...SLOT },
  { kind: 'synced', atMs: 32, broker: '3', id: 1 },
])

test('A path names the disks that the leader counted, which need not include its own', () => {
  assert.equal(
    storyText(PATH, HEALTHY),
    'Slot 7 was chosen in 9 ms, as soon as brokers 1 and 2 had it on disk. Broker 3 followed 23 ms later, and the producer did not wait for it.',
  )
  const { phases, items } = storyScene(PATH, HEALTHY.voters, [])
  assert.deepEqual(
    phases.map(({ title, fromMs, toMs }) => [title, toMs - fromMs]),
    [
      ['Accept', 9],
      ['Learn', 23],
    ],
  )
  assert.equal(items.find(({ kind }) => kind === 'milestone')?.label, 'chosen by 2 of 3')
})

test('A path claims no time if the leader’s own steps are gone', () => {
  const [sent, received] = message('accept', '3', '1', 0, 1)
  const path = story('slot', [{ ...sent!, inferred: true }, received!])
  assert.match(storyText(path, HEALTHY), /^Broker 3 proposed slot 7\. Its own trace is gone/)
  assert.match(sourceText(path), /broker 3 are known only from their other end/)
  assert.doesNotMatch(sourceText(PATH), /other end/)
})

test('An election credits only the promises that arrived before it was won', () => {
  const election = story('election', [
    ...message('promise', '2', '3', 1, 2),
    { kind: 'role', atMs: 2, broker: '3', role: 'leader', ballot: BALLOT },
    ...message('promise', '1', '3', 1, 5),
  ])
  const leaderships = [
    { ballot: BALLOT, leader: '3', previous: '1', reason: 'transfer' as const, leaderlessMs: 12, since: '' },
  ]
  assert.equal(
    storyText(election, { ...HEALTHY, leaderships }),
    'Broker 1 handed over, and broker 3 was elected 12 ms later, with the promise of broker 2. No acknowledged record was lost.',
  )
  // The first leader of a later configuration may come from a recovery, which can lose records.
  const recovered = { ...HEALTHY, leaderships: [{ ...leaderships[0]!, ballot: '2.1.3' }] }
  assert.doesNotMatch(storyText({ ...election, ballot: '2.1.3' }, recovered), /was lost/)
})

test('Elections stay in the order of their ballots, and a poorer account does not replace a richer one', () => {
  const rich = story('election', message('prepare', '3', '1', 0, 1), { ballot: '1.10.3' })
  const others = [story('election', [], { ballot: '1.9.1' }), story('election', [], { ballot: '1.10.3' })]
  const { elections } = others.reduce(
    (all, each) => withStory(all, each, undefined),
    withStory({ elections: [] }, rich, undefined),
  )
  assert.deepEqual(elections, [rich, others[0]])
})

test('The texts say how many more failures the partition survives, and how many brokers it needs back', () => {
  const accept = (paxos: Paxos) => phaseCards({ ...paxos, role: 'leader' }, 10)[1]!.text
  assert.match(
    phaseCards({ ...HEALTHY, role: 'follower' }, 10)[2]!.text,
    /^Unknown: broker 3 did not respond/,
  )
  assert.match(accept(HEALTHY), /now 10 times a second/)
  assert.deepEqual(phaseCards({ ...HEALTHY, role: 'leader' }, 10, 'Stopped.')[1], {
    title: 'Accept',
    text: 'Stopped.',
    isActive: false,
  })
  assert.match(accept(state(['unreachable', 'synced', 'leader'])), /would stop if one more failed/)
  const five = state(['unreachable', 'synced', 'leader', 'synced', 'synced'])
  assert.doesNotMatch(accept(five), /would stop/)
  assert.match(leaderlessText(five, ['1', '2']), /are electing/)
  assert.match(leaderlessText(five, ['1', '2', '4', '5']), /needs 3 of 5 .* Start 2 of them/)
})
