import type { Ballot } from '../ballot.ts'
import type { Core } from '../core.ts'

/**
 * How far one message may raise the highest known round. A campaign adds only one, so a larger jump suggests a corrupt
 * message, and a few of those could exhaust the rounds. A replica that really missed this many campaigns catches up
 * over several messages.
 */
export const ROUND_JUMP_MAX = 2 ** 20

/** Records a round for the next campaign to exceed, within the limit of ROUND_JUMP_MAX. */
export function noteRound(core: Core, { config, round }: Ballot): void {
  if (config === core.configuration.number && round > core.highestRound)
    core.highestRound = Math.min(round, farthestRound(core))
}

/** Whether the ballot is too far ahead to be promised yet. */
export function isFar(core: Core, { round }: Ballot): boolean {
  return round > farthestRound(core)
}

function farthestRound({ promised, highestRound }: Core): number {
  return Math.max(promised.round, highestRound) + ROUND_JUMP_MAX
}
