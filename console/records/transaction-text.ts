import { plural } from '../../src/base/display/words.ts'
import { HELD_BACK_MS } from '../../src/base/topic.ts'
import type { Schemas } from '../api/types.ts'
import { durationText } from '../ui/format.ts'

/** The age in whole seconds, at least one, so that it does not flicker. */
export const ageMs = (time: string, nowMs: number): number =>
  Math.max(1, Math.round((nowMs - Date.parse(time)) / 1_000)) * 1_000

/** Says how many records open transactions keep from readers. Undefined unless one has done so for a while. */
export function heldBackText(
  partitions: readonly Pick<Schemas['Partition'], 'heldBack'>[],
  nowMs: number,
): string | undefined {
  const held = partitions.flatMap(({ heldBack }) =>
    heldBack && ageMs(heldBack.since, nowMs) >= HELD_BACK_MS ? heldBack : [],
  )
  if (held.length === 0) return undefined
  const names = new Set(held.map(({ transaction }) => transaction))
  const subject =
    names.size > 1 ? `${names.size} open transactions have` : `Transaction ${held[0]!.transaction} has`
  const count = held.reduce((sum, each) => sum + each.count, 0)
  const longestMs = Math.max(...held.map(({ since }) => ageMs(since, nowMs)))
  return `${subject} kept ${plural(count, 'record')} from readers for ${held.length > 1 ? 'up to ' : ''}${durationText(longestMs)}.`
}

/** The first sentence above a list of transactions. `isPart` says that the list has other pages. */
export function transactionsText(
  items: readonly Pick<Schemas['OpenTransaction'], 'startedAt'>[],
  isPart: boolean,
  nowMs: number,
): string {
  const where = isPart ? ' on this page' : ''
  if (items.length === 0) return `No transaction${where} is open.`
  const longest = durationText(Math.max(...items.map(({ startedAt }) => ageMs(startedAt, nowMs))))
  return items.length === 1
    ? `1 transaction${where} has been open for ${longest}.`
    : `${plural(items.length, 'transaction')}${where} are open, the oldest for ${longest}.`
}
