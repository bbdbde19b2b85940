import { asBuffer } from '../../../base/codec/bytes.ts'
import { fixedText, struct, u16, u32, u64 } from '../../../base/codec/layout.ts'
import { invariant } from '../../../base/invariant.ts'
import type { StoredState } from '../../../replication/replica/row-machine.ts'
import { APPEND, type Decision } from './producers.ts'
import { StateTable } from './state-table.ts'
import { TimeSteps } from './time-steps.ts'

/** Limits the remembered keys by age and by number. Eviction depends only on the log. */
export interface DedupWindow {
  /** Measured in append time. */
  readonly dedupWindowMs: number
  readonly dedupWindowCount: number
}

/** What a partition remembers about the batch that used an idempotency key. Immutable. */
export interface KeyState {
  /** The request's SHA-256 as a latin1 string, which takes a quarter of a Buffer's memory and can be compared with ===. */
  readonly fingerprint: string
  readonly checksum: number
  readonly recordCount: number
  readonly baseOffset: number
  readonly appendedAtMs: number
  readonly slot: number
}

const KEY_STATE = struct<KeyState>({
  fingerprint: fixedText(32, 'latin1'),
  checksum: u32,
  recordCount: u16,
  baseOffset: u64,
  appendedAtMs: u64,
  slot: u64,
})

export interface KeyClaim {
  readonly fingerprint: Uint8Array
  readonly recordCount: number
  readonly checksum: number
}

/**
 * A different fingerprint means that the key was reused for another request. The same request can bring different
 * records to this partition if the topic has gained partitions. These are appended, because treating them as duplicates
 * could lose records.
 */
export function decideKey(state: KeyState | undefined, claim: KeyClaim): Decision {
  if (state === undefined) return APPEND
  if (state.fingerprint !== fingerprintText(claim.fingerprint)) return { kind: 'key-reused' }
  if (state.checksum !== claim.checksum || state.recordCount !== claim.recordCount) return APPEND
  const { baseOffset, recordCount, appendedAtMs } = state
  return { kind: 'duplicate', baseOffset, recordCount, appendedAtMs }
}

export function fingerprintText(fingerprint: Uint8Array): string {
  return asBuffer(fingerprint).toString('latin1')
}

/** Limits expiry per apply, so that the first append after a long pause does not block the event loop. */
export const AGED_KEYS_PER_APPLY_MAX = 64

/** The idempotency keys of one partition, oldest first. They expire in that order, even if a clock has stepped back. */
export class KeyTable extends StateTable<KeyState> {
  readonly #window: DedupWindow
  readonly #timeSteps: TimeSteps

  constructor(stored: StoredState, window: DedupWindow, timeSteps = new TimeSteps(stored)) {
    invariant(
      window.dedupWindowMs >= 0 && window.dedupWindowCount >= 1,
      'A dedup window is not negative and holds one key.',
    )
    super(stored, window.dedupWindowCount, { prefix: 2, layout: KEY_STATE, slotOf: (state) => state.slot })
    this.#window = window
    this.#timeSteps = timeSteps
  }

  /** The key's state for a batch appended at `atMs`. An expired key is unknown, even if it has not been removed yet. */
  find(key: string, atMs: number): KeyState | undefined {
    const state = this.get(key)
    return state !== undefined && this.#remembers(state, atMs) ? state : undefined
  }

  #remembers(state: KeyState, atMs: number): boolean {
    const sinceMs = this.#timeSteps.correctedMs(state.baseOffset, state.appendedAtMs, atMs)
    return atMs - sinceMs <= this.#window.dedupWindowMs
  }

  /** Removes expired idempotency keys. Called with the append time of each DATA entry. */
  forgetAged(atMs: number): void {
    for (let count = 0; count < AGED_KEYS_PER_APPLY_MAX; count++) {
      const key = this.oldestKey()
      if (key === undefined || this.#remembers(this.get(key)!, atMs)) return
      this.delete(key)
    }
  }
}
