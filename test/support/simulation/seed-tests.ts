/**
 * A seed is the same run on every version of Node, so a simulator is judged once. `.ci/run` sets FEW_SEEDS where it tests all the
 * rest.
 */
const areFew = process.env['FEW_SEEDS'] !== undefined

/** How many seeds a test runs: all of them, or one of fifty with FEW_SEEDS. */
export function seedCount(usual: number): number {
  return areFew ? Math.ceil(usual / 50) : usual
}

/** Why a test of a simulator is left out with FEW_SEEDS. */
export const SKIPPED_WITH_FEW_SEEDS = areFew ? 'left out with FEW_SEEDS' : false
