import type { Bounds } from './models.ts'
import type { Report, Tlc } from './tlc.ts'

/** The definitions of Invariants.tla that speak of a state, and those that speak of a step. */
const OF_STATES = [
  'Agreement',
  'I1',
  'I3',
  'I4',
  'I7',
  'I8',
  'VotesWithinLog',
  'KnowsStopSign',
  'LinearizableReads',
  'NoAssertionFails',
] as const
const OF_STEPS = ['I1Step', 'I2', 'I5', 'I6', 'DurableBeforeSending'] as const
export type Property = (typeof OF_STATES)[number] | (typeof OF_STEPS)[number]

interface Search {
  readonly mutant?: string
  /** By default all. */
  readonly properties?: readonly Property[]
  readonly landmarks?: readonly string[]
}

/** Visits the states within the bounds, breadth first, until one violates a property. */
export function explore(tlc: Tlc, name: string, bounds: Bounds, search: Search): Report {
  const { mutant = 'none', properties = [...OF_STATES, ...OF_STEPS], landmarks = [] } = search
  const brokers = [...bounds.voters, ...(bounds.learners ?? [])]
  return tlc({
    name,
    module: 'Model',
    constants: {
      Mutant: mutant,
      Brokers: new Set(brokers),
      FirstVoters: new Set(bounds.voters),
      Ballots: new Set(bounds.ballots.map(ballotOf)),
      SlotsMax: bounds.slotsMax,
      InstantDisks: new Set(brokers.filter((broker) => bounds.slowDisks?.includes(broker) !== true)),
      PendingMax: bounds.pendingMax ?? 1,
      NextVoters: (bounds.nextVoters ?? []).map((voters) => new Set(voters)),
      Opening: (bounds.opening ?? []).map((step) => [step.slice(0, -2), Number(step.at(-1))]),
      Landmarks: new Set(landmarks),
      Pulling: new Set(bounds.pulling),
      Trimming: new Set(bounds.trimming),
      Reading: new Set(bounds.reading),
      Restarting: new Set(bounds.restarting),
      Damaged: new Set(bounds.damaged),
      Recreated: new Set(bounds.recreated),
      Wiped: new Set(bounds.wiped),
      LosingWrites: new Set(bounds.losingWrites),
    },
    settings: [
      'INIT ModelInit',
      'NEXT Next',
      'VIEW View',
      'ACTION_CONSTRAINT NoteLandmarks',
      ...properties.map(
        (property) => `${OF_STEPS.some((each) => each === property) ? 'PROPERTY' : 'INVARIANT'} ${property}`,
      ),
    ],
  })
}

/** `Ballot` in Rules.tla. */
function ballotOf(text: string): number {
  const [configuration = 0, round = 0, broker = 0] = text.split('.').map(Number)
  return 10_000 * configuration + 10 * round + broker
}

/** The steps of TLC's counterexample, as in 'Campaign 1'. */
export function stepsOf(output: string): string[] {
  return [...output.matchAll(/^\/\\ last = ([^]*?)(?=^\/\\|^$)/gm)]
    .map(([, last = '']) => `${/name \|-> "(\w+)"/.exec(last)?.[1]} ${/broker \|-> (\d)/.exec(last)?.[1]}`)
    .slice(1)
}
