import type { Action, Deed, Situation } from '../../console/learn/lab/actions.ts'
import { Random } from '../support/random.ts'

/** Faults and records in quick succession, so that they hit rounds in progress. At the end, everything is repaired. */
export function randomSituation(
  seed: number,
  size: number,
  quorum: Situation['quorum'] = 'majority',
): Situation {
  const random = new Random(seed)
  const brokers = Array.from({ length: size }, (_, index) => index + 1)
  const values = 'abcdefghijklmnopqrstuvwxy'.split('')
  const actions: Action[] = []
  let atMs = 0
  for (let count = 0; count < 24; count++) {
    atMs += random.pick([0, 2, 5, 9, 14, 60, 1140, 1700]) + random.integer(8)
    const broker = random.pick(brokers)
    const side = brokers.filter((each) => each === broker || random.chance(0.3))
    const value = values[count]!
    const deed = random.pick<Deed>([
      { kind: 'propose', value },
      { kind: 'propose', value },
      { kind: 'propose', value, broker },
      { kind: 'kill', broker },
      { kind: 'start', broker },
      { kind: 'start', broker },
      { kind: random.pick(['slow', 'fast'] as const), broker },
      { kind: 'lose' },
      {
        kind: 'cut',
        sides: [side, side.length === size ? [broker] : brokers.filter((each) => !side.includes(each))],
      },
      { kind: 'restore', sides: [side, brokers] },
    ])
    actions.push({ ...deed, atMs })
  }
  actions.push(
    ...brokers.map((broker) => ({ kind: 'start' as const, broker, atMs })),
    { kind: 'restore', sides: [brokers, brokers], atMs },
    { kind: 'propose', value: 'z', atMs: atMs + 6000 },
  )
  return { size, quorum, actions }
}
