import { listText } from '../../src/base/display/words.ts'
import { majority } from '../../src/base/majority.ts'
import { chosenIn, conflictIn, holdersOf, leadersIn, upCount, type Snapshot } from './lab/snapshot.ts'
import type { Lesson } from './lesson.ts'

const isChosen = (end: Snapshot, value: string): boolean => chosenIn(end).flat().includes(value)

const ELECT: Lesson = {
  title: 'Elect a leader',
  setting:
    'Three servers, called **brokers**, each keep a copy of one **log**: a list of **records**, such as orders. **Paxos** keeps the copies equal, even if a broker crashes.',
  steps: [
    [0, 'One broker, the **leader**, must decide what comes next in the log, and there is none yet.'],
    [6, 'Broker 1 wants to lead, and gives this attempt a number, the **ballot** 1.1.1.'],
    [10, 'It sends **prepare**, which asks the others to ignore all lower ballots from now on.'],
    [16, 'Broker 2 writes that **promise** to its disk, so that a crash cannot make it forget.'],
    [20, 'With this promise and its own, broker 1 has a **majority**, more than half, and so it leads.'],
    [27, 'It **synchronizes** the others, its **followers**: it makes their logs equal to its own.'],
    [40, 'The followers confirm that, and the cluster is ready for records.'],
  ],
  story:
    'Broker 1 leads, because a **majority** has promised to ignore all lower ballots. Why a majority? With fewer, two leaders could write different logs. If all had to answer, one crash would stop everything.',
  size: 3,
  script: '',
  question: {
    ask: 'Can the last broker lead on its own?',
    how: 'Kill the leader. The others notice the silence, check in a **pre-vote** that they all miss it, and elect a new one. Kill that one too.',
    solution: 'kill1@100,kill2@1400',
    feedback: (_, { history }) =>
      history.some((each) => upCount(each) === 1 && leadersIn(each).length === 0)
        ? 'No. A broker cannot tell a dead neighbour from a broken cable. If it led alone, the other two might be alive and have a leader of their own, and there would be two different logs. Only one group can be more than half, so demanding a majority rules that out.'
        : undefined,
  },
}

const STORE: Lesson = {
  title: 'Store a record',
  setting:
    'A **producer** is a program that sends records and wants to hear that they are safe. Broker 1 leads, and broker 3 has a slow disk today.',
  story:
    'The leader gives record **a** the next place in the log, **slot** 1, and sends **accept**. Each broker writes **a** to its disk, and the followers answer **accepted**. As soon as a majority has it on disk, **a** is **chosen**: nothing can ever replace it. Only then may anyone read it, and the producer hears “stored”, here after 14 ms. The leader does not wait for all three, so one slow or dead follower does not hold it up.',
  size: 3,
  prelude: 'slow3@-100',
  script: 'propose:a@2',
  question: {
    ask: 'What if the leader’s disk is the only fast one?',
    how: 'Slow down the disk of broker 2 as well, and send another record.',
    solution: 'propose:a@2,slow2@100,propose:b@150',
    feedback: (end) => {
      const slow = end.requests.find(({ answer, tookMs = 0 }) => answer === 'stored' && tookMs > 30)
      return (
        slow &&
        `Now the producer waits: **${slow.value}** took ${slow.tookMs} ms. One copy is not enough, because the other two brokers could elect a leader without ever seeing it. With two copies, any two brokers include one that has the record.`
      )
    },
  },
}

const KILL: Lesson = {
  title: 'Kill the leader',
  setting:
    'The worst moment for a crash: the message to broker 2 is lost, so at first only brokers 1 and 3 have **a**. The producer hears “stored”, and the leader dies before the followers know that **a** is chosen.',
  story:
    'Brokers keep telling each other that they are alive (not drawn). After a second of silence and a pre-vote, broker 2 runs for leader with a higher ballot. It has never seen **a**. But a promise also reports the sender’s log, and a new leader must copy the most recent one: the log of the highest ballot, and among those the longest. So **a** stays in slot 1, and broker 2 confirms it. This is not luck: the majority that stored **a** and the majority that elects a leader **always share a broker**.',
  size: 3,
  prelude: 'lose@-1',
  script: 'propose:a@2,kill1@19',
  question: {
    ask: 'Can you make **a** disappear?',
    how: 'Press Rewind, which stops the time after the crash. Kill broker 3, the only running broker with **a**. Then start broker 1 or 3.',
    rewindToMs: 300,
    solution: 'propose:a@2,kill1@19,kill3@300,start1@1400',
    feedback: (end, { situation }) => {
      const [leader] = leadersIn(end)
      const hasTried = situation.actions.filter(({ kind }) => kind === 'kill').length > 1
      return hasTried && end.requests[0]?.answer === 'stored' && leader?.log[0]?.value === 'a'
        ? `You can’t. Broker ${leader.id} leads now, and **a** is still in slot 1. Every leader needs promises from two brokers, at most one broker lacks **a**, and so every leader hears of it. A broker that returns later only fetches what it missed, and repeats its promise.`
        : undefined
    },
  },
}

const DUEL: Lesson = {
  title: 'Two candidates at once',
  setting:
    'The leader has died. Random delays usually let one broker go first, but this time both survivors run for leader at the same moment, as **candidates**. Ballots compare like version numbers: 1.2.3 is round 2, started by broker 3. The first number changes only when brokers are added or removed.',
  story:
    'Both pick round 2, so the broker’s number breaks the tie: 1.2.3 is higher than 1.2.2. Broker 3 has already promised its own ballot, and **rejects** the lower one. Broker 2 sees a higher ballot than its own, gives up, and promises. A broker never goes back on a promise, which is why it writes each one to disk before it answers.',
  size: 3,
  prelude: 'propose:a@-1000',
  script: 'kill1@2',
  luck: [0.1, 0.25, 0],
  question: {
    ask: 'Broker 1 was the leader when it died. Does it take over again?',
    how: 'Start broker 1, and watch what it has promised.',
    solution: 'kill1@2,start1@1295',
    feedback: (end) => {
      const [first] = end.brokers
      if (first?.role === 'leader' && first.promised !== '1.1.1')
        return `Only by winning a new election, with the higher ballot ${first.promised}. Its old ballot is worthless.`
      return first?.role === 'follower' && first.leader !== undefined && first.promised !== '1.1.1'
        ? `No. Its ballot, 1.1.1, is worthless now that a majority has promised a higher one. It promises ${first.promised} too, and follows broker ${first.leader}. Ballots only go up, so an old leader can never overrule a newer one.`
        : undefined
    },
  },
}

const ONE_COPY: Lesson = {
  title: 'A record with only one copy',
  setting:
    'Record **a** is chosen. The leader writes **b** to its own disk, both of its messages are lost, and it dies. At that moment, one of three brokers has **b**, and the producer has no answer.',
  story:
    'Brokers 2 and 3 are a majority and elect broker 2. Neither has heard of **b**, so the new log ends with **a**. Broker 1 returns too late for the election, so it is synchronized like any follower, and **b** is erased. That is allowed, because no majority ever had **b**. No reader could see it, and the producer never heard “stored”. **No answer means “maybe”.** A real producer would now send **b** again (not drawn), with the same **idempotency key**: an id that keeps Synod from storing it twice.',
  size: 3,
  prelude: 'propose:a@-1000,lose@-1,lose@-1',
  script: 'propose:b@2,kill1@12,start1@1295',
  question: {
    ask: 'Could **b** have survived?',
    how: 'Press Rewind, which stops the time after the crash. Then start broker 1.',
    rewindToMs: 300,
    solution: 'propose:b@2,kill1@12,start1@300',
    feedback: (end) =>
      isChosen(end, 'b') && end.requests[1]?.answer === 'unknown'
        ? 'Yes. This time broker 1 was back before the election, so the new leader had **b** and copied it to a majority. Both endings are correct, and it is the same if the only copy is on a follower. Only “stored” is a guarantee. Sending **b** again without the key would now store it twice.'
        : undefined,
  },
}

const SPLIT: Lesson = {
  title: 'The side without a majority',
  setting:
    'Five brokers, so a majority is three. No broker crashes, but the network splits: the leader and broker 2 are on one side, and brokers 3, 4 and 5 on the other.',
  story:
    'Broker 1 still believes that it leads, and takes **b**. It gets only two copies, so **b** is not chosen, and its producer keeps waiting. The other side has a majority: it elects broker 3 and chooses **c** for the same slot. For a moment there are two leaders, but only one of them can get anything chosen. Then broker 1 notices that it is cut off, and steps down.',
  size: 5,
  prelude: 'propose:a@-1000',
  script: 'cut12-345@2,propose:b@6,propose:c@1200',
  question: {
    ask: 'Slot 2 holds **b** on one side and **c** on the other. Which one stays?',
    how: 'Press “Restore all links”, below the brokers.',
    solution: 'cut12-345@2,propose:b@6,propose:c@1200,restore12345-12345@1695',
    feedback: (end) =>
      isChosen(end, 'c') && end.requests[1]?.answer === 'replaced' && holdersOf(end, 'b').length === 0
        ? 'Record **c** stays, because it was chosen. Brokers 1 and 2 replace **b** with it, and the producer of **b** finally gets its answer: not stored. The small side could not write for a while, but it never said anything wrong.'
        : undefined,
  },
}

const AWAY: Lesson = {
  title: 'A broker that was away',
  setting:
    'Broker 2 has been down for a while. The other two are a majority, and have chosen **a**, **b** and **c** without it.',
  story:
    'Broker 2 starts and asks for a prepare. Its promise shows the leader an empty log. The leader sends **catch up**, and broker 2 **fetches** what it missed. That needs no vote, because chosen records never change. After a second prepare and promise, it is synchronized and accepts new records again.',
  size: 3,
  prelude: 'kill2@-3000,propose:a@-2000,propose:b@-1500,propose:c@-1000',
  script: 'start2@300',
  question: {
    ask: 'Can a broker with an empty log wipe out the others’ records?',
    how: 'Rewind to before broker 2 returns. Kill broker 1, and only then start broker 2.',
    rewindToMs: 100,
    solution: 'kill1@100,start2@200',
    feedback: (end, { history }) => {
      const [leader] = leadersIn(end)
      const wasAtRisk = history.some(
        ({ brokers: [one, two] }) => one?.role === 'down' && two?.role === 'follower' && two.log.length === 0,
      )
      return wasAtRisk && leader && holdersOf(end, 'b').includes(2)
        ? `No. Broker 2 is not a majority on its own, and any partner has the records. Broker ${leader.id} leads now, and broker 2 has ${listText(end.brokers[1]!.log.map(({ value }) => `**${value}**`))}. Had broker 2 won the election, it would have had to take over its partner’s log first.`
        : undefined
    },
  },
}

const HALF: Lesson = {
  title: 'Why half is not enough',
  setting:
    'The number of brokers that must agree is called the **quorum**. In this lesson, one line of Synod’s code is replaced with a wrong one: the quorum is half of the brokers, two of four. Then the network splits down the middle.',
  story:
    'Brokers 1 and 2 are a quorum, and choose **b** for slot 2. Brokers 3 and 4 are a quorum too: neither has heard of **b**, so they elect broker 3 and choose **c** for slot 2. Both producers hear “stored”, and readers on the two sides see different logs. Two halves need not share a broker, so nothing carries the first decision to the second.',
  size: 4,
  quorum: 'half',
  adjustable: ['quorum'],
  prelude: 'propose:a@-1000',
  script: 'cut12-34@2,propose1:b@6,propose3:c@1200',
  question: {
    ask: 'What does the right rule do in the same split?',
    how: 'Switch the quorum to “More than half”. The same actions run again.',
    solution: 'quorum:majority',
    feedback: (end, { situation }) =>
      situation.quorum === 'majority' &&
      end.cuts.length > 0 &&
      conflictIn(end) === 0 &&
      leadersIn(end).length === 0
        ? 'Neither side has three brokers, so neither chooses anything, and no producer hears “stored”. Paxos would rather stop than disagree. It also shows why clusters have odd sizes: four brokers survive only one failure, just like three.'
        : undefined,
  },
}

const FREE: Lesson = {
  title: 'Your own cluster',
  setting: 'Pick one to seven brokers, and do your worst. Step back to act at an earlier moment.',
  story:
    'Whatever you kill, cut, lose or slow down, two things hold, as long as disks keep what is written to them. A slot never gets two chosen records, and a record that was reported as stored is in the log of every later leader. All that you can do is stop the cluster, and it continues as soon as a majority can talk again.',
  size: 5,
  adjustable: ['size'],
  script: '',
  question: {
    ask: 'How many brokers can your cluster lose?',
    how: 'Kill one broker after another, and send a record each time.',
    solution: 'kill5@100,propose:a@150,kill4@250,propose:b@300,kill3@400,propose:c@450',
    feedback: (end) => {
      const size = end.brokers.length
      const needed = majority(size)
      const last = end.requests.at(-1)
      return upCount(end) < needed && last !== undefined && last.answer !== 'stored'
        ? `With ${upCount(end)} of ${size} left, **${last.value}** was not reported as stored. A majority of ${size} is ${needed}, so this cluster can lose ${size - needed || 'none'} and continue. Start the brokers again: all stored records are still there.`
        : undefined
    },
  },
}

export const LESSONS: readonly Lesson[] = [ELECT, STORE, KILL, DUEL, ONE_COPY, SPLIT, AWAY, HALF, FREE]
