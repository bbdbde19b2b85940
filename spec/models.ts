/** Values for the constants of Model.tla, which explains them. */
export interface Bounds {
  readonly voters: readonly number[]
  /** Brokers that start without a vote. */
  readonly learners?: readonly number[]
  readonly ballots: readonly string[]
  readonly slotsMax: number
  /** The brokers whose writes can be pending. All others have instant disks. */
  readonly slowDisks?: readonly number[]
  readonly pendingMax?: number
  readonly nextVoters?: readonly (readonly number[])[]
  /** Steps such as 'Campaign 1'. */
  readonly opening?: readonly string[]
  readonly pulling?: readonly number[]
  readonly trimming?: readonly number[]
  readonly reading?: readonly number[]
  readonly restarting?: readonly number[]
  readonly damaged?: readonly number[]
  readonly recreated?: readonly number[]
  readonly wiped?: readonly number[]
  readonly losingWrites?: readonly number[]
}

export interface Model {
  readonly name: string
  readonly bounds: Bounds
  /** `IsReached` in Model.tla defines them. */
  readonly landmarks: readonly string[]
}

const ALL = [1, 2, 3]
/** Broker 1 becomes the leader. */
export const ELECTION = ['Campaign 1', 'Prepare 2', 'Lead 1']

export const MODELS: readonly Model[] = [
  {
    name: 'core',
    bounds: {
      voters: ALL,
      ballots: ['1.1.1', '1.2.2', '1.3.3'],
      slotsMax: 2,
      pulling: ALL,
      restarting: [3],
      opening: ELECTION,
    },
    landmarks: [
      'a leader adopts the log of another voter',
      'an AcceptSync replaces entries',
      'a learned entry replaces an accepted one',
      'accepted entries stay above learned ones',
      'a promise reports learned entries under an old ballot',
    ],
  },
  {
    name: 'crashes',
    bounds: {
      voters: ALL,
      ballots: ['1.1.1', '1.2.2'],
      slotsMax: 1,
      slowDisks: ALL,
      pendingMax: 2,
      restarting: ALL,
      pulling: [3],
    },
    landmarks: [
      'a crash loses a promise',
      'a crash loses an applied entry',
      'an Accepted covers a different entry',
    ],
  },
  {
    name: 'five-voters',
    bounds: {
      voters: [1, 2, 3, 4, 5],
      ballots: ['1.1.1', '1.2.2'],
      slotsMax: 1,
      pulling: [3, 4],
      opening: ['Campaign 1', 'Prepare 3', 'Prepare 4', 'Lead 1', 'AcceptSync 3', 'Propose 1'],
    },
    landmarks: ['an Accepted covers a different entry'],
  },
  {
    name: 'reconfiguration',
    bounds: {
      voters: ALL,
      learners: [4],
      nextVoters: [[3, 4]],
      ballots: ['1.1.1', '1.2.2', '2.1.4'],
      slotsMax: 2,
      pulling: [3, 4],
      opening: ELECTION,
    },
    landmarks: [
      'a new leader adopts a stop-sign',
      'a stop-sign is replaced',
      'the second configuration chooses an entry',
    ],
  },
  {
    name: 'recreation',
    bounds: {
      voters: [1, 2],
      learners: [3],
      nextVoters: [ALL],
      ballots: ['1.1.1', '2.1.1', '2.2.3'],
      slotsMax: 2,
      slowDisks: [2],
      pulling: [2, 3],
      trimming: [1],
      restarting: [2],
      recreated: [2],
    },
    landmarks: [
      'a crash loses an activation',
      'a recreated replica is named in a configuration that it has forgotten',
      'a recreated replica votes again',
    ],
  },
  {
    name: 'trimming',
    bounds: {
      voters: ALL,
      nextVoters: [[1, 3]],
      ballots: ['1.1.1', '1.2.2'],
      slotsMax: 2,
      pulling: [1, 3],
      trimming: [2],
      restarting: [3],
      opening: ELECTION,
    },
    landmarks: [
      'a reset keeps the tail',
      'a reset drops the tail',
      'a late reset is ignored',
      'a reset brings a later configuration',
    ],
  },
  {
    name: 'damage',
    bounds: {
      voters: ALL,
      ballots: ['1.1.1', '1.2.3'],
      slotsMax: 2,
      pulling: [2],
      damaged: [2],
      opening: ELECTION,
    },
    landmarks: [
      'a damaged replica promises without a vote',
      'an AcceptSync replaces a damaged entry',
      'a repair lets the commit index advance',
    ],
  },
  {
    name: 'lost-disks',
    bounds: {
      voters: ALL,
      nextVoters: [[1, 12, 3]],
      ballots: ['1.1.1', '1.2.3', '2.1.1'],
      slotsMax: 2,
      pulling: [2],
      wiped: [2],
      losingWrites: [2],
      opening: ELECTION,
    },
    landmarks: ['a store loses a chosen entry', 'a replacement store votes'],
  },
  {
    name: 'reads',
    bounds: { voters: ALL, ballots: ['1.1.1', '1.2.2'], slotsMax: 1, pulling: ALL, reading: ALL },
    landmarks: ['a read is confirmed', 'a deposed leader begins a read'],
  },
]
