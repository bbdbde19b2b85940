import { crc32 } from 'node:zlib'
import { encodeRows } from '../../../../src/replication/storage/index/checkpoint-rows.ts'
import { slot } from '../../../../src/base/ids.ts'
import { majority } from '../../../../src/base/majority.ts'
import type { Rule } from '../../harness/judge.ts'
import { aroundStep, both, confirmsEarly, rule, sendsEarly, skipsLossCheck, type Mutant } from './mutant.ts'
import {
  collectNewestStates,
  forgetRows,
  hideIndexGaps,
  indexBeforeJournal,
  skipTruncation,
  withoutFloor,
} from './store-mutants.ts'
import {
  BLACKOUTS,
  CORRUPTING,
  CRASH_LOOP,
  DIVERGING_LOGS,
  EARLY_RULES,
  INDEX_LOSS,
  LEADER_CHURN,
  NO_CROSS_CHECKS,
  QUICK_RESTARTS,
  RAPID_RECONFIGURATION,
  RECONFIGURING,
  TRIMMING,
} from './swarms.ts'

const BUGS: readonly Mutant[] = [
  {
    name: 'partial-adoption',
    about: 'AcceptSync raises the accepted ballot with only a part of the suffix.',
    install: rule('adoptionEntries', (entries) => entries.slice(0, Math.ceil(entries.length / 2))),
    swarm: LEADER_CHURN,
  },
  {
    name: 'early-accepted',
    about: 'Accepted is sent before its entries are durable.',
    install: sendsEarly('accepted'),
  },
  {
    name: 'early-promise',
    about: 'Promise is sent before it is durable.',
    install: sendsEarly('promise'),
  },
  {
    name: 'early-prepare',
    about: 'Prepare is sent before its ballot is durable, so a restart can reuse the ballot.',
    install: sendsEarly('prepare'),
  },
  {
    name: 'early-own-vote',
    about: 'A replica counts its own writes before they are durable.',
    install: confirmsEarly,
  },
  {
    name: 'early-sync-request',
    about: 'A new voter pulls in a configuration before it has stored that configuration durably.',
    install: sendsEarly('syncRequest'),
    swarm: RAPID_RECONFIGURATION,
  },
  {
    name: 'longest-log-wins',
    about: 'A candidate adopts the longest log instead of the one with the highest accepted ballot.',
    install: rule('holdsMore', (a, b) => a.lastSlot > b.lastSlot),
    swarm: DIVERGING_LOGS,
  },
  {
    name: 'learn-truncates',
    about: 'Learning entries drops all entries above them.',
    install: rule('keptAboveLearned', () => []),
    swarm: LEADER_CHURN,
  },
  {
    name: 'keeps-unlinked-tail',
    about: 'A replica keeps a tail that does not continue the learned entries.',
    install: rule('keptAboveLearned', (above) => above),
    swarm: DIVERGING_LOGS,
  },
  {
    name: 'overwrites-chosen',
    about: 'AcceptSync replaces slots that are known to be chosen.',
    install: both(
      rule('contradictsChosen', () => false),
      rule('adoptionStart', (_log, base) => base),
    ),
    swarm: DIVERGING_LOGS,
  },
  {
    name: 'half-quorum',
    about: 'A quorum is floor((N+1)/2), which is only half of an even number of voters.',
    install: rule('quorum', (voterCount) => Math.floor((voterCount + 1) / 2)),
  },
  {
    name: 'quorum-of-one',
    about: 'One voter decides alone.',
    install: rule('quorum', () => 1),
  },
  {
    name: 'stale-quorum',
    about: 'A replica keeps the quorum size of an earlier configuration.',
    install: rule('quorum', function (this: { first?: number }, voterCount) {
      return (this.first ??= majority(voterCount))
    }),
    swarm: RECONFIGURING,
  },
  {
    name: 'promise-omits-damaged',
    about: 'A promise reports a shorter log, as if a damaged entry had never been accepted.',
    install: rule('promisable', (log) =>
      slot((log.damage.firstAbove(log.commit)?.slot ?? log.lastSlot + 1) - 1),
    ),
    swarm: CORRUPTING,
  },
  {
    name: 'accepted-covers-damaged',
    about: 'Accepted covers a slot that cannot be read from disk.',
    install: rule('mayAcknowledge', () => true),
    swarm: CORRUPTING,
  },
  {
    name: 'commit-passes-damaged',
    about: 'The commit index advances past a damaged slot.',
    install: rule('committable', (_log, chosenThrough) => chosenThrough),
    swarm: CORRUPTING,
  },
  {
    name: 'forgets-stop-sign',
    about: 'A restart forgets that the stop-sign of the current configuration is chosen.',
    install: rule('knownChosen', ({ commit }) => commit),
    swarm: RECONFIGURING,
  },
  {
    name: 'trusts-late-reset',
    about: 'A replica applies every SyncReset, even an outdated one.',
    install: rule('judgeReset', () => 'drop-tail'),
    swarm: TRIMMING,
  },
  {
    name: 'late-checkpoint-rows',
    about: 'A checkpoint is sent with the rows of a later slot.',
    altersMessage: (message, { machine }) => {
      if (message.kind !== 'syncReset' || message.part !== 0) return message
      const [rows = new Uint8Array(0)] = encodeRows(machine.allRows!())
      return { ...message, rows, crc: crc32(rows) }
    },
    swarm: { ...TRIMMING, partBytesMax: 1_000_000 },
  },
  {
    name: 'ignores-index-gap',
    about: 'Recovery trusts the newest index batch although an earlier one is missing.',
    tampersIndex: hideIndexGaps,
    swarm: INDEX_LOSS,
  },
  {
    name: 'index-before-journal',
    about: 'The index is updated before the journal record is durable.',
    install: indexBeforeJournal,
    swarm: INDEX_LOSS,
  },
  {
    name: 'collects-live-state',
    about: 'A state record is deleted from the journal because the index has it.',
    install: collectNewestStates,
    swarm: INDEX_LOSS,
  },
  {
    name: 'deletes-without-floor',
    about: 'Journal keys are deleted without recording a floor.',
    altersJournal: withoutFloor,
    swarm: INDEX_LOSS,
  },
  {
    name: 'state-keeps-tail',
    about: 'A state record does not truncate the log.',
    altersWrites: skipTruncation,
    swarm: { ...DIVERGING_LOGS, crashEveryMs: 100, downMeanMs: 20, producerCount: 2 },
  },
  {
    name: 'early-lsn',
    about: 'Heartbeats report the last assigned journal position instead of the durable one.',
    isLsnEarly: true,
    swarm: { dataLoss: 'none' },
  },
  {
    name: 'skips-loss-check',
    about: 'A restarted broker votes without asking its peers whether its disk lost writes.',
    install: skipsLossCheck,
    swarm: { dataLoss: 'truncate', brokerCount: 3 },
  },
  {
    name: 'forgets-starts',
    about: 'A broker forgets its earlier starts, so new writes can hide lost ones.',
    forgetsStarts: true,
    swarm: CRASH_LOOP,
  },
  {
    name: 'wiped-store-votes',
    about: 'A wiped disk votes again under its old store id.',
    install: skipsLossCheck,
    keepsStoreId: true,
    swarm: { dataLoss: 'wipe', brokerCount: 3 },
  },
  {
    name: 'any-store-votes',
    about: 'A replacement store votes before a configuration names it.',
    install: rule('isVoteOf', (voter, replica) => voter.broker === replica.broker),
    swarm: { dataLoss: 'wipe', brokerCount: 3 },
  },
  {
    name: 'skipped-fsync',
    about: 'The disk acknowledges syncs of the journal without performing them.',
    isDiskLying: true,
  },
  {
    name: 'overstated-accepted',
    about: 'Accepted covers the whole log instead of the entries that it responds to.',
    altersMessage: (message, { paxos }) =>
      message.kind === 'accepted' ? { ...message, lastSlot: paxos.lastSlot } : message,
  },
  {
    name: 'overstated-known',
    about: 'The journal marks the whole log as chosen.',
    install: aroundStep((event, step, paxos) =>
      step(event).map((effect) =>
        effect.kind === 'persist' ? { ...effect, known: paxos.lastSlot } : effect,
      ),
    ),
  },
  {
    name: 'stale-read',
    about: 'A leader serves reads without confirming its leadership with a quorum.',
    install: aroundStep((event, step, { role, commit }) =>
      event.kind === 'readIndex' && role === 'leader'
        ? [{ kind: 'readReady', token: event.token, slot: commit }]
        : step(event),
    ),
    swarm: { readEveryMs: 20 },
  },
  {
    name: 'forgotten-rows',
    about: 'A restart loses the deduplication state.',
    install: forgetRows,
  },
  {
    name: 'no-consistency-checks',
    about: 'Without consistency checks, an idle replica that missed the last Learns never catches up.',
    losesMessage: (message) => message.kind === 'learn',
    swarm: { digestEveryMs: Infinity, quietMs: 500 },
  },
]

/** The same bug with the rules disabled that detect it first. This tests the oracles for its consequences. */
function downstream(name: string, ignored: Iterable<Rule>, overrides: Partial<Mutant> = {}): Mutant {
  return {
    ...BUGS.find((bug) => bug.name === name)!,
    name: `${name}-downstream`,
    about: `Like ${name}, but detected only by its consequences.`,
    ignored: new Set(ignored),
    ...overrides,
  }
}

/** The oracles do not count votes of a store that lost writes, so their view of progress is wrong for these mutants. */
const LOSS_RULES: readonly Rule[] = [...EARLY_RULES, 'fenced', 'exception', 'progress', 'idle']

export const MUTANTS: readonly Mutant[] = [
  ...BUGS,
  downstream('promise-omits-damaged', ['durable']),
  downstream('late-checkpoint-rows', ['agreement', 'deterministic-apply', 'recovery']),
  downstream('early-accepted', EARLY_RULES, { swarm: { ...BLACKOUTS, ...NO_CROSS_CHECKS } }),
  downstream('early-promise', ['durable'], { swarm: { ...QUICK_RESTARTS, ...NO_CROSS_CHECKS } }),
  downstream(
    'early-prepare',
    [
      'durable',
      'chosen',
      'commit',
      'recovery',
      'read',
      'ballot-order',
      'accepted-prefix',
      'leader-completeness',
    ],
    {
      // A ballot can lead twice only if the candidate also counts its own promise before it is durable.
      install: both(confirmsEarly, sendsEarly('prepare')),
      swarm: { ...LEADER_CHURN, ...NO_CROSS_CHECKS, diskMeanMs: 60, diskMaxMs: 400 },
    },
  ),
  downstream('skips-loss-check', LOSS_RULES, {
    swarm: {
      ...DIVERGING_LOGS,
      ...NO_CROSS_CHECKS,
      groupCount: 2,
      lossRate: 0,
      produceEveryMs: 5,
      partitionEveryMs: 100,
      partitionMeanMs: 2_000,
      heldRate: 0,
      resignEveryMs: Infinity,
      faultPhaseMs: 1_000,
      crashEveryMs: 300,
      downMeanMs: 300,
      dataLoss: 'truncate',
    },
  }),
  downstream('wiped-store-votes', LOSS_RULES, {
    swarm: { ...LEADER_CHURN, ...NO_CROSS_CHECKS, dataLoss: 'wipe' },
  }),
  downstream('half-quorum', EARLY_RULES, { swarm: NO_CROSS_CHECKS }),
  downstream('early-own-vote', EARLY_RULES, { swarm: { ...BLACKOUTS, ...NO_CROSS_CHECKS } }),
]
