import { invariant } from '../../../src/base/invariant.ts'
import { FILE_DAMAGES, type FileDamage } from '../flips/file-damage.ts'
import type { Random } from '../../support/random.ts'

/** Every kind of fault, and how often it is drawn. */
const FAULT_WEIGHTS = {
  'kill-one': 3,
  'kill-majority': 1,
  'kill-all': 1,
  'pause-one': 3,
  'pause-majority': 1,
  isolate: 3,
  'cut-pair': 2,
  'cut-one-way': 2,
  'slow-link': 2,
  delay: 2,
  restart: 2,
  'power-cut-one': 2,
  'power-cut-all': 2,
  'power-cut-damage': 2,
  vanish: 2,
  'wrong-clock': 2,
  'disk-error': 2,
  'disk-slow': 2,
  'disk-hang': 2,
  'disk-full': 1,
  'flip-bits': 3,
  'truncate-file': 2,
  'wipe-disk': 2,
  'move-leaders': 2,
  'move-replicas': 2,
} as const

export type FaultKind = keyof typeof FAULT_WEIGHTS

export const FAULT_KINDS = Object.keys(FAULT_WEIGHTS) as readonly FaultKind[]

/** Faults that require the disk shim. */
export const SHIM_KINDS: readonly FaultKind[] = ['disk-error', 'disk-slow', 'disk-hang']

/** Faults that require a machine for each broker, and so root. */
export const MACHINE_KINDS: readonly FaultKind[] = [
  'power-cut-one',
  'power-cut-all',
  'power-cut-damage',
  'disk-full',
  'vanish',
  'wrong-clock',
]

/** Faults that destroy data on one disk, so other replicas must hold it. */
export const DAMAGE_KINDS: readonly FaultKind[] = [
  ...(Object.keys(FILE_DAMAGES) as FileDamage[]),
  'power-cut-damage',
]

/** The replication factor. Moving replicas requires more brokers than this. */
export const REPLICAS = 3

/** Faults of the network and the clock, which can overlap any other. */
const OVERLAPPING_KINDS: readonly FaultKind[] = [
  'isolate',
  'cut-pair',
  'cut-one-way',
  'slow-link',
  'delay',
  'vanish',
  'wrong-clock',
]

export interface Fault {
  readonly kind: FaultKind
  /** The brokers that it hits; for a link, from the first to the second. */
  readonly brokers: readonly number[]
  /**
   * `delay`: one-way ms. `slow-link`: bytes per second. `disk-slow`: ms per sync. `wrong-clock`: seconds ahead.
   * Power cuts, damage and moves: a seed.
   */
  readonly amount: number
}

/** One or two faults at once, then a time without any. */
export interface Episode {
  readonly faults: readonly Fault[]
  readonly durationMs: number
  readonly quietMs: number
}

export interface ScheduleOptions {
  readonly random: Random
  readonly ids: readonly number[]
  readonly durationMs: { readonly min: number; readonly max: number }
  readonly quietMs: { readonly min: number; readonly max: number }
  /** All if left out; otherwise these only. */
  readonly kinds?: readonly FaultKind[] | undefined
  /** Whether a second fault of any kind may overlap the first. Default: only if `kinds` is left out. */
  readonly overlaps?: boolean | undefined
  /** Kinds that cannot happen here. */
  readonly without?: readonly FaultKind[] | undefined
}

const SECOND_FAULT_CHANCE = 0.25

/** An endless, deterministic sequence of episodes. Every kind occurs once before any kind repeats. */
export function* schedule(options: ScheduleOptions): Generator<Episode, never, void> {
  const { random, durationMs, quietMs, kinds, overlaps = kinds === undefined, without = [] } = options
  const possible = (kinds ?? FAULT_KINDS).filter((kind) => !without.includes(kind))
  invariant(possible.length > 0, 'None of these faults is possible here. Some need root, or more brokers.')
  let deck: FaultKind[] = []
  for (;;) {
    if (deck.length === 0) deck = shuffledKinds(random, possible)
    const first = draw(deck.pop()!, options)
    const faults = [first]
    // The guarantees about time need a majority of right clocks.
    const excluded = first.kind === 'wrong-clock' ? [...without, first.kind] : without
    if (overlaps && random.chance(SECOND_FAULT_CHANCE))
      faults.push(draw(random.pick(OVERLAPPING_KINDS.filter((kind) => !excluded.includes(kind))), options))
    yield {
      faults,
      durationMs: random.between(durationMs.min, durationMs.max),
      quietMs: random.between(quietMs.min, quietMs.max),
    }
  }
}

/** All kinds by weight in random order, starting with one of each. */
function shuffledKinds(random: Random, kinds: readonly FaultKind[]): FaultKind[] {
  const rest = kinds.flatMap((kind) => Array.from({ length: FAULT_WEIGHTS[kind] - 1 }, () => kind))
  return [...shuffled(rest, random), ...shuffled(kinds, random)]
}

function draw(kind: FaultKind, { random, ids }: ScheduleOptions): Fault {
  const all = shuffled(ids, random)
  const majority = all.slice(0, Math.floor(ids.length / 2) + 1)
  const one = all.slice(0, 1)
  const pair = all.slice(0, 2)
  switch (kind) {
    case 'kill-all':
      return { kind, brokers: all, amount: 0 }
    case 'power-cut-all':
    case 'power-cut-damage':
      return { kind, brokers: all, amount: random.integer(2 ** 31) }
    case 'power-cut-one':
    case 'flip-bits':
    case 'truncate-file':
    case 'wipe-disk':
    case 'move-leaders':
      return { kind, brokers: one, amount: random.integer(2 ** 31) }
    case 'move-replicas':
      return { kind, brokers: all.slice(0, REPLICAS), amount: random.integer(2 ** 31) }
    case 'disk-slow':
      return { kind, brokers: one, amount: Math.round(random.between(10, 200)) }
    case 'kill-majority':
    case 'pause-majority':
      return { kind, brokers: majority, amount: 0 }
    case 'cut-pair':
    case 'cut-one-way':
      return { kind, brokers: pair, amount: 0 }
    case 'slow-link':
      return { kind, brokers: pair, amount: Math.round(2_000 * 2 ** random.between(0, 5)) }
    case 'delay':
      return { kind, brokers: one, amount: Math.round(random.between(50, 300)) }
    case 'wrong-clock':
      return { kind, brokers: one, amount: random.pick([-1, 1]) * Math.round(10 ** random.between(1, 6)) }
    case 'vanish':
    case 'kill-one':
    case 'pause-one':
    case 'isolate':
    case 'restart':
    case 'disk-error':
    case 'disk-hang':
    case 'disk-full':
      return { kind, brokers: one, amount: 0 }
  }
}

export function shuffled<T>(items: readonly T[], random: Random): T[] {
  const left = [...items]
  const result: T[] = []
  while (left.length > 0) result.push(...left.splice(random.integer(left.length), 1))
  return result
}

export function showFault({ kind, brokers, amount }: Fault): string {
  return `${kind} ${brokers.join(',')}${amountOf(kind, amount)}`
}

function amountOf(kind: FaultKind, amount: number): string {
  switch (kind) {
    case 'delay':
    case 'disk-slow':
      return ` by ${amount} ms`
    case 'slow-link':
      return ` to ${amount} B/s`
    case 'wrong-clock':
      return ` by ${amount} s`
    default:
      return ''
  }
}
