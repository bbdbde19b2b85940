import { hasCode } from '../../../base/errors.ts'
import type { KeyOffsets } from '../scan/key-offsets.ts'
import { KeyIndex } from './key-index.ts'

/** Lets a scan for keys jump to their records. Without a usable index, the scan reads the whole range. */
export const INDEXED_OFFSETS: KeyOffsets = {
  coveredEnd: ({ keys, highWatermark }) =>
    Math.min(highWatermark, (keys instanceof KeyIndex ? keys.serving?.untilOffset : undefined) ?? 0),

  async find({ keys: index }, { keys, low, high, isBackward, countMax, holder }) {
    if (!(index instanceof KeyIndex)) return undefined
    const head = index.serving
    if (head === undefined || low < head.fromOffset || high > head.untilOffset) return undefined
    const seek = { fromOffset: low, untilOffset: high, countMax, isOldestFirst: !isBackward, holder }
    let offsets: number[] = []
    try {
      for (const key of keys) {
        offsets.push(...(await index.seek(head, key, seek)))
        offsets = offsets.sort((one, other) => (isBackward ? other - one : one - other)).slice(0, countMax)
        // Enough offsets were found, so narrow the search range for the remaining keys.
        if (offsets.length === countMax) seek[isBackward ? 'fromOffset' : 'untilOffset'] = offsets.at(-1)!
      }
    } catch (error) {
      if (hasCode(error, 'key-index-behind')) return undefined
      throw error
    }
    return index.serving?.generation === head.generation ? offsets : undefined
  },
}
