import assert from 'node:assert/strict'
import { encodeTrim } from '../../../src/consensus/paxos/trim/trim-body.ts'
import { ENTRY_KIND } from '../../../src/replication/replica/state-machine.ts'
import { COPY_OFFSET_MAX } from '../../../src/services/log/port/copy.ts'
import type { Idempotency } from '../../../src/services/log/port/record.ts'
import {
  batchBody,
  committedBatch,
  encodedRecords,
  sparseBatch,
} from '../../../src/services/log/records/committed-batch.ts'
import {
  encodeStep,
  STEP_KINDS,
  type CompactionStep,
} from '../../../src/services/log/records/compaction-steps.ts'
import { LogBounds } from '../../../src/services/log/records/log-bounds.ts'
import {
  encodeBatch,
  encodeMarker,
  setAppendedAt,
  type BatchFields,
} from '../../../src/services/log/records/record-batch.ts'
import { RecordMachine, type AppliedBatch } from '../../../src/services/log/records/record-machine.ts'
import { encodeSegment } from '../../../src/services/log/records/segments.ts'
import { TIMESTAMP_BLOCKS_MAX } from '../../../src/services/log/records/timestamp-index.ts'
import { key, record } from '../../replication/entries.ts'
import type { Drafted, Subject } from './contract.ts'
import type { Draw } from './draw.ts'
import type { CommandMakers } from './shard-entries.ts'

const WINDOW = { dedupWindowMs: 10_000, dedupWindowCount: 4 }
const LAST_DATE_MS = Date.UTC(9999, 11, 31)

export const RECORDS: Subject<RecordMachine, AppliedBatch> = {
  kinds: ['batch', 'marker', 'trim', 'noop', ...STEP_KINDS],
  create: () => new RecordMachine(WINDOW),
  // Only a log that has no records of its own takes copies.
  prelude(draw) {
    const start = draw.near(draw.integer(9), COPY_OFFSET_MAX)
    const body = encodeStep({ kind: 'restore', segment: encodeSegment(0, start, []).bytes })
    return start === 0 ? [] : [{ kind: ENTRY_KIND.DATA, body, about: { start } }]
  },
  generators: (draw, machine) => new RecordEntries(draw, machine).generators(),
  observe: (machine, result) => [
    result,
    machine.location,
    machine.stableOffset,
    machine.lastAppendedAtMs,
    machine.rounds.survivors,
    machine.archive.list,
    machine.archive.planned,
    machine.archive.bytes,
  ],
  checkBounds(machine) {
    const { stableOffset, nextOffset } = machine
    assert.ok(Number.isSafeInteger(nextOffset))
    assert.ok(stableOffset <= nextOffset)
    // The order of the bounds depends only on the machine, so no replica is needed.
    new LogBounds(machine, undefined as never).assertOrder()
    // The blocks have neither holes nor overlaps, and none is wholly trimmed.
    for (const [index, { from, next }] of machine.archive.list.entries()) {
      assert.ok(from < next && next > machine.logStart)
      assert.ok(index === 0 ? from <= machine.logStart : from === machine.archive.list[index - 1]!.next)
    }
    assert.ok(machine.keyCount <= WINDOW.dedupWindowCount)
    const timestampBlocks = machine.timestampIndex.upTo(nextOffset, machine.lastAppendedAtMs)
    assert.ok(timestampBlocks.length <= TIMESTAMP_BLOCKS_MAX + 1)
    for (const [index, { end }] of timestampBlocks.entries())
      assert.equal(end, timestampBlocks[index + 1]?.from ?? nextOffset)
  },
}

class RecordEntries {
  readonly #draw: Draw
  readonly #machine: RecordMachine
  #serial = 1

  constructor(draw: Draw, machine: RecordMachine) {
    this.#draw = draw
    this.#machine = machine
  }

  generators(): Record<string, () => Drafted | undefined> {
    const draw = this.#draw
    const steps = Object.entries(this.#steps()).map(([kind, make]) => [
      kind,
      () => {
        const step = { kind, ...make() } as CompactionStep
        return { kind: ENTRY_KIND.DATA, body: encodeStep(step), about: step }
      },
    ])
    return {
      ...(Object.fromEntries(steps) as Record<string, () => Drafted>),
      batch: () => this.#batch(),
      marker: () => {
        const marker = { ...this.#transaction(), isCommit: draw.chance(0.5), takesOffset: draw.chance(0.7) }
        const body = encodeMarker(marker)
        setAppendedAt(body, this.#time())
        this.#serial += draw.integer(2)
        return { kind: ENTRY_KIND.DATA, body, recordCount: 1, about: marker }
      },
      trim: () => {
        const trim = { upTo: 0, beforeOffset: this.#offset() }
        return { kind: ENTRY_KIND.TRIM, body: encodeTrim(trim), about: trim }
      },
      noop: () => ({ kind: ENTRY_KIND.NOOP, body: new Uint8Array(0), about: 'noop' }),
    }
  }

  #steps(): CommandMakers<CompactionStep> {
    const [draw, machine] = [this.#draw, this.#machine]
    const { rounds, archive } = machine
    const round = () => draw.near(rounds.state.unfinished.slot)
    const count = () => draw.near(rounds.copies.length, 2 ** 32 - 1)
    return {
      begin: () => ({ rules: draw.near(1, 2 ** 32 - 1), dropsBelow: this.#offset() }),
      copy: () => ({
        round: round(),
        index: count(),
        batch: batchBody(sparseBatch(this.#copies(Math.min(this.#offset(), COPY_OFFSET_MAX)))),
      }),
      activate: () => ({
        round: round(),
        batchCount: count(),
        compactedBelow: this.#offset(),
        tombstonesBelow: this.#offset(),
        tombstonesSinceMs: this.#time(),
        dropped: draw.list(2, () => ({ from: this.#offset(), below: this.#offset() })),
      }),
      free: () => ({ throughSlot: draw.near(machine.appliedSlot) }),
      hide: () => ({ beforeOffset: this.#offset() }),
      // Mostly a low revision, because a sealed machine refuses all batches.
      seal: () => ({ revision: draw.chance(0.2) ? draw.near(draw.integer(30)) : 0 }),
      unseal: () => ({ revision: draw.near(machine.sealedAt ?? 1) }),
      forget: () => ({ beforeMs: this.#time() }),
      plan: () => {
        const replaced = draw.maybe(draw.among(archive.list))
        const from = Math.max(machine.logStart, replaced?.from ?? archive.archivedBelow(0))
        const next =
          draw.maybe(replaced?.next) ?? Math.min(machine.stableOffset, archive.archivedBelow(from) + 3)
        const [recordCount, lastMs, bytes] = [
          draw.near(draw.integer(2)),
          this.#time(),
          draw.near(9, 2 ** 32 - 1),
        ]
        const sizes = {
          recordCount,
          plainBytes: bytes,
          bytes,
          footerBytes: bytes,
          footerHash: 'a'.repeat(64),
        }
        const range = { from: draw.near(from), next: draw.near(next), firstMs: lastMs, lastMs }
        return { basis: draw.near(machine.appliedSlot), removes: draw.chance(0.3), ...range, ...sizes }
      },
      endPlan: () => ({ slot: draw.near(archive.planned?.slot ?? 0), isStored: draw.chance(0.8) }),
      release: () => ({ beforeOffset: draw.near(draw.among(archive.list)?.next ?? 0) }),
      deleted: () => ({ slots: draw.list(3, () => draw.near(draw.among(archive.files())?.slot ?? 0)) }),
      restore: () => {
        const from = machine.nextOffset
        const first = Math.max(from, draw.near(from + draw.integer(3), COPY_OFFSET_MAX))
        const records = draw.chance(0.5) ? [] : this.#copies(first)
        return {
          segment: encodeSegment(from, (records.at(-1)?.offset ?? first) + 1 + draw.integer(2), records)
            .bytes,
        }
      },
    }
  }

  #batch(): Drafted {
    const draw = this.#draw
    const records = this.#records()
    const fields: BatchFields = {
      appendedAtMs: this.#time(),
      idempotency: draw.pick([
        undefined,
        key(`k${draw.integer(6)}`, draw.integer(2)),
        this.#producer(records.length),
      ]),
      expectedOffset: draw.maybe(draw.near(this.#machine.nextOffset), 0.1),
      transaction: draw.maybe(this.#transaction(), 0.3),
    }
    const body = encodeBatch({ ...fields, records })
    // The machine must skip a truncated body, because it is not a valid batch.
    const length = draw.isWild() && draw.chance(0.2) ? draw.integer(body.length) : body.length
    const about = { ...fields, length, timestamps: records.map(({ timestampMs }) => timestampMs) }
    return { kind: ENTRY_KIND.DATA, body: body.subarray(0, length), recordCount: records.length, about }
  }

  #producer(recordCount: number): Idempotency {
    const draw = this.#draw
    const kind = draw.integer(3)
    const id = ['p0', 'p1', 'kafka:2'][kind]!
    const { epoch = 0, lastSeq = -1 } = this.#machine.producer(id) ?? {}
    const seqMax = Number.MAX_SAFE_INTEGER - (recordCount - 1)
    const seq = Math.min(seqMax, draw.near(Math.max(0, draw.pick([lastSeq + 1, lastSeq + 1, lastSeq, 0]))))
    const rules = [{}, { gaps: true }, { isKafka: true, mayResume: draw.chance(0.3) }][
      draw.isWild() ? draw.integer(3) : kind
    ]
    return {
      kind: 'producer',
      id,
      epoch: Math.min(Number.MAX_SAFE_INTEGER, draw.near(epoch + Number(draw.chance(0.1)))),
      seq,
      ...rules,
    }
  }

  #records() {
    const draw = this.#draw
    return Array.from({ length: 1 + draw.integer(3) }, () => ({
      ...record(draw.chance(0.01) ? 'x'.repeat(300_000) : 'x'),
      timestampMs: draw.maybe(draw.pick([1, 1, -1]) * draw.near(this.#time()) || 0, 0.3),
    }))
  }

  /** Records with rising offsets from `first` on. */
  #copies(first: number) {
    const fields = { appendedAtMs: 0, idempotency: undefined, expectedOffset: undefined }
    const records = encodedRecords(committedBatch(encodeBatch({ ...fields, records: this.#records() }), 0))
    return records.map((each, index) => ({ ...each, offset: first + 2 * index, appendedAtMs: this.#time() }))
  }

  #transaction() {
    const draw = this.#draw
    const open = draw.maybe(draw.among(this.#machine.transactions.open()))
    return open ?? { producerId: draw.near(1 + draw.integer(3)), serial: draw.near(this.#serial) }
  }

  #offset(): number {
    return this.#draw.near(Math.max(0, this.#machine.nextOffset - this.#draw.integer(8)))
  }

  #time(): number {
    const draw = this.#draw
    return draw.near(
      Math.max(0, this.#machine.lastAppendedAtMs + draw.pick([0, 1, 3_000, 20_000, -5, -100_000])),
      LAST_DATE_MS,
    )
  }
}
