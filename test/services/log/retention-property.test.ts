import assert from 'node:assert/strict'
import fc from 'fast-check'
import { initialState, type Checkpoint } from '../../../src/consensus/paxos/state.ts'
import { CHECKPOINTS_MAX, withCheckpoint } from '../../../src/consensus/paxos/trim/trim.ts'
import { nextRetentionStep, type RetainedExtent } from '../../../src/services/log/retention/retention.ts'
import { slot } from '../../../src/base/ids.ts'
import { test } from '../../support/runner/tiers.ts'

const MEBIBYTE = 1024 * 1024
const BOUND_BYTES = 30 * MEBIBYTE
const BOUND_MS = 9_000
const { logStart: EMPTY } = initialState({ number: 1, voters: [], learners: [], fromSlot: slot(0) })

type Keep = typeof withCheckpoint
type Rules = Parameters<typeof nextRetentionStep>[0]

/** The log of a leader whose followers have everything, and what its marks and trims leave of it. */
class TrimmedLog {
  readonly #rules: Rules
  readonly #keep: Keep
  readonly #appendedAtMs: number[] = []
  #nowMs = 0
  #slots = 0
  #extent: RetainedExtent = {
    logStart: EMPTY,
    checkpoints: [],
    end: { offset: 0, logBytes: 0 },
    shownFrom: 0,
    tableBytes: 0,
  }

  constructor(rules: Rules, keep: Keep) {
    this.#rules = rules
    this.#keep = keep
  }

  get keptBytes(): number {
    return this.#extent.end.logBytes - this.#extent.logStart.logBytes
  }

  /** Of the oldest record that is shown. */
  get oldestMs(): number {
    return this.#nowMs - (this.#appendedAtMs[this.#extent.shownFrom] ?? this.#nowMs)
  }

  append(afterMs: number, bytes: number): void {
    const atMs = this.#nowMs + afterMs
    for (let dueMs = this.#look(); dueMs <= atMs; dueMs = this.#look())
      this.#nowMs = Math.max(this.#nowMs, dueMs)
    this.#nowMs = atMs
    this.#slots++
    const { offset, logBytes } = this.#extent.end
    this.#extent = { ...this.#extent, end: { offset: offset + 1, logBytes: logBytes + bytes } }
    this.#appendedAtMs.push(atMs)
    this.#look()
  }

  /** As an operator does: only the newest few records are left. */
  hide(count: number): void {
    const shownFrom = Math.max(this.#extent.shownFrom, this.#extent.end.offset - count)
    this.#mark({ upTo: 0, beforeOffset: shownFrom })
    this.#look()
  }

  /** Trims and marks until nothing is due; returns when something will be. */
  #look(): number {
    for (;;) {
      const step = nextRetentionStep(this.#rules, this.#extent, this.#nowMs, () => this.#slots)
      if (step.kind === 'rest') return step.againAtMs
      this.#mark(step.trim)
    }
  }

  #mark({ upTo, beforeOffset }: { readonly upTo: number; readonly beforeOffset: number }): void {
    this.#slots++
    const { end, checkpoints } = this.#extent
    const lastAppendedAtMs = this.#appendedAtMs.at(-1) ?? 0
    const own: Checkpoint = { ...EMPTY, ...end, slot: slot(this.#slots + 1), lastAppendedAtMs }
    const logStart = checkpoints.findLast((one) => one.slot <= upTo + 1) ?? this.#extent.logStart
    const left = checkpoints.filter((one) => one.slot > logStart.slot)
    const shownFrom = Math.max(this.#extent.shownFrom, beforeOffset)
    this.#extent = { ...this.#extent, logStart, checkpoints: this.#keep(logStart, left, own), shownFrom }
  }
}

/** Milliseconds to the next record, and its bytes: in floods, in trickles and between them. */
const record = fc.oneof(
  fc.tuple(fc.integer({ min: 0, max: 2 }), fc.integer({ min: 1, max: MEBIBYTE })),
  fc.tuple(fc.integer({ min: 0, max: 2_000 }), fc.integer({ min: 1, max: 1_000 })),
  fc.tuple(fc.integer({ min: 0, max: 200 }), fc.integer({ min: 1, max: 50_000 })),
)
/** The same kind of record many times, so that runs are long enough for marks to fill up. */
const runs = fc.array(fc.tuple(record, fc.integer({ min: 1, max: 200 })), { minLength: 1, maxLength: 20 })
const bounds = fc.constantFrom(
  { retentionMs: BOUND_MS, retentionBytes: null },
  { retentionMs: null, retentionBytes: BOUND_BYTES },
  { retentionMs: BOUND_MS, retentionBytes: BOUND_BYTES },
)

const keepsItsBounds = (keep: Keep) =>
  fc.property(runs, bounds, fc.option(fc.integer({ min: 1, max: 50 })), (appends, bound, hidden) => {
    const log = new TrimmedLog({ ...bound, cleanup: 'delete', onFull: 'trim' }, keep)
    for (const [[afterMs, bytes], count] of appends) {
      for (let left = count; left > 0; left--) {
        log.append(afterMs, bytes)
        if (hidden !== null && left % hidden === 0) log.hide(30)
        if (bound.retentionBytes !== null) assert.ok(log.keptBytes <= 2 * BOUND_BYTES + 2 * MEBIBYTE)
        if (bound.retentionMs !== null) assert.ok(log.oldestMs <= 2 * BOUND_MS + 4_000)
      }
    }
  })

test('under any writes and manual trims, the log stays within twice its retention limit @long', () => {
  fc.assert(keepsItsBounds(withCheckpoint))
})

test('the bound fails if new checkpoints displace the oldest ones @long', () => {
  const last = (_: Checkpoint, checkpoints: readonly Checkpoint[], own: Checkpoint) =>
    [...checkpoints, own].slice(-CHECKPOINTS_MAX)
  assert.throws(() => fc.assert(keepsItsBounds(last), { numRuns: 1_000 }))
})
