import { VOTERS_MAX } from '../../../src/consensus/paxos/state.ts'

/** Something that the user does to the simulated cluster, such as killing a broker. */
export type Deed =
  | { readonly kind: 'kill' | 'start' | 'slow' | 'fast'; readonly broker: number }
  /** Cuts or restores every network link between the two sets of brokers in `sides`. */
  | { readonly kind: 'cut' | 'restore'; readonly sides: readonly [readonly number[], readonly number[]] }
  | { readonly kind: 'lose' }
  /** Without a broker, the record goes to the leader with the highest ballot. */
  | { readonly kind: 'propose'; readonly value: string; readonly broker?: number }

/** A user's intervention with its time. It takes effect after all other simulated events at that time. */
export type Action = Deed & { readonly atMs: number }

/** All inputs of the simulation that the user can change. They determine its whole course, and are stored in the lesson's URL. */
export interface Situation {
  readonly size: number
  /** 'half' is a deliberately wrong rule, in which half of the voters form a quorum. */
  readonly quorum: 'majority' | 'half'
  /** In the order of time. */
  readonly actions: readonly Action[]
}

/** Limits on the size of a simulation, so that a crafted URL cannot freeze the page. */
export const ACTIONS_MAX = 60
export const TIME_MAX_MS = 90_000
const LINK_LENGTH_MAX = 4000

function formatDeed(deed: Deed): string {
  if (deed.kind === 'propose') return `propose${deed.broker ?? ''}:${deed.value}`
  if ('sides' in deed) return `${deed.kind}${deed.sides.map((side) => side.join('')).join('-')}`
  return 'broker' in deed ? `${deed.kind}${deed.broker}` : deed.kind
}

function parseDeed(text: string, size: number): Deed | undefined {
  const [, kind, one = '', other = '', value] =
    /^([a-z]+)([1-7]{0,7})(?:-([1-7]{1,7}))?(?::([a-z]))?$/.exec(text) ?? []
  const sides = [Array.from(one, Number), Array.from(other, Number)] as const
  if (sides.flat().some((broker) => broker > size)) return undefined
  if (kind === 'cut' || kind === 'restore') return one && other ? { kind, sides } : undefined
  if (one.length > 1) return undefined
  const [broker] = sides[0]
  if (kind === 'lose') return { kind }
  if (kind === 'propose') return value === undefined ? undefined : { kind, value, ...(broker && { broker }) }
  const isForBroker = kind === 'kill' || kind === 'start' || kind === 'slow' || kind === 'fast'
  return isForBroker && broker !== undefined ? { kind, broker } : undefined
}

/** Reads a list such as `kill1@120,propose:c@140`, and skips what it does not understand. */
export function parseActions(text: string, size: number): Action[] {
  const values = new Set<string>()
  return text
    .split(',')
    .flatMap((word): Action[] => {
      const [, name = '', time] = /^(.+)@(-?\d{1,5})$/.exec(word) ?? []
      const deed = parseDeed(name, size)
      if (deed === undefined || Number(time) > TIME_MAX_MS) return []
      if (deed.kind === 'propose' && values.size === values.add(deed.value).size) return []
      return [{ ...deed, atMs: Number(time) }]
    })
    .sort((a, b) => a.atMs - b.atMs)
    .slice(0, ACTIONS_MAX)
}

/** Encodes the simulation's inputs as a URL fragment, without '#'. It includes only what differs from the defaults in `usual`. */
export function formatSituation(situation: Situation, usual: Situation): string {
  const list = ({ actions }: Situation): string =>
    actions.map((action) => `${formatDeed(action)}@${action.atMs}`).join()
  return [
    situation.size === usual.size ? '' : `brokers:${situation.size}`,
    situation.quorum === usual.quorum ? '' : `quorum:${situation.quorum}`,
    list(situation) === list(usual) ? '' : list(situation) || 'nothing',
  ]
    .filter(Boolean)
    .join()
}

/** Parses the simulation's inputs from a URL fragment, ignoring invalid parts. `adjustable` names the settings that it may change. */
export function parseSituation(
  fragment: string,
  usual: Situation,
  adjustable: readonly ('size' | 'quorum')[],
): Situation {
  const text = fragment.slice(0, LINK_LENGTH_MAX).replace(/%(2C|3A|40)/gi, decodeURIComponent)
  const words = text.split(',')
  const sizes = Array.from({ length: VOTERS_MAX }, (_, index) => index + 1)
  const size =
    sizes.find((each) => adjustable.includes('size') && words.includes(`brokers:${each}`)) ?? usual.size
  const quorum =
    (['majority', 'half'] as const).find(
      (each) => adjustable.includes('quorum') && words.includes(`quorum:${each}`),
    ) ?? usual.quorum
  const actions = parseActions(text, size).filter((action) => action.atMs >= 0)
  return { size, quorum, actions: actions.length > 0 || words.includes('nothing') ? actions : usual.actions }
}

/** Adds a user action at `atMs`, and drops all later ones. Undefined if that exceeds the limit on actions or on simulated time. */
export function withDeed(situation: Situation, deed: Deed, atMs: number): Situation | undefined {
  const actions = [...situation.actions.filter((action) => action.atMs <= atMs), { ...deed, atMs }]
  return actions.length > ACTIONS_MAX || atMs > TIME_MAX_MS ? undefined : { ...situation, actions }
}
