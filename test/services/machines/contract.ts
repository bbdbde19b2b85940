import assert from 'node:assert/strict'
import { slot } from '../../../src/base/ids.ts'
import type { EntryKind } from '../../../src/consensus/paxos/state.ts'
import { appliedPoint, type Row, type StateMachine } from '../../../src/replication/replica/state-machine.ts'
import { entryAt } from '../../replication/entries.ts'
import { RowStore } from '../../replication/log-arbitrary.ts'
import { Draw } from './draw.ts'

/** An entry without its slot. */
export interface Drafted {
  readonly kind: EntryKind
  readonly body: Uint8Array
  readonly recordCount?: number
  /** What a failure prints. */
  readonly about: unknown
}

/** What the suite must know of one state machine. */
export interface Subject<Machine extends StateMachine<Result>, Result> {
  /** All kinds of commands, as the product lists them. */
  readonly kinds: readonly string[]
  create(): Machine
  /** The generators of one run, by kind. They may look at the machine, and return undefined if they have nothing to propose. */
  generators(draw: Draw, machine: Machine): Readonly<Record<string, () => Drafted | undefined>>
  /** Entries with which each run begins. */
  prelude?(draw: Draw): Drafted[]
  /** What all replicas must agree on after an entry, besides their rows. */
  observe(machine: Machine, result: Result): unknown
  /** Throws if the state breaks a bound, or an index contradicts it. */
  checkBounds(machine: Machine): void
}

/**
 * Applies random entries to a machine, and to a twin that restarts before each of them, in turn from its index and from the
 * machine's checkpoint. Throws with the seed and the last entries if the contract is broken.
 */
export function runContract<Machine extends StateMachine<Result>, Result>(
  subject: Subject<Machine, Result>,
  seed: number,
  entryCount: number,
): void {
  const draw = new Draw(seed)
  const [machine, index] = [subject.create(), new RowStore()]
  const generators = subject.generators(draw, machine)
  // Each run favours other kinds, so that rare combinations get deep too.
  const mixture = Object.values(generators).flatMap((each) =>
    Array<typeof each>(draw.pick([0, 1, 1, 2, 6])).fill(each),
  )
  const prelude = subject.prelude?.(draw) ?? []
  const log: Drafted[] = []
  try {
    for (let turn = 0; turn < entryCount && mixture.length > 0; turn++) {
      const drafted = prelude[turn] ?? draw.pick(mixture)()
      if (drafted === undefined) continue
      const [checkpoint, applied] = [machine.allRows(), appliedPoint(machine, slot(log.length))]
      const entry = entryAt(log.push(drafted), drafted.kind, drafted.body, drafted.recordCount)
      const seen = JSON.stringify(subject.observe(machine, machine.apply(entry)))
      subject.checkBounds(machine)

      // The checkpoint is read only now, so it shows if an entry changes an earlier one.
      const [twin, stored] = [subject.create(), [...checkpoint]]
      assertSameRows(machine, index.rows, stored, 'The index and the checkpoint differ before this entry.')
      twin.restore(turn % 2 === 0 ? index.rows : stored, applied)
      assert.equal(JSON.stringify(subject.observe(twin, twin.apply(entry))), seen)
      subject.checkBounds(twin)
      assertSameRows(machine, [...twin.allRows()], [...machine.allRows()], 'The twin has other rows.')
      const changed = [machine.takeRows(), twin.takeRows()]
      index.put(draw.pick(changed))
      // Each restart of a large state is slow, so its run ends early.
      turn += Math.floor(stored.length / 100) * 2
    }
  } catch (cause) {
    const last = log.slice(-8).map(({ about }) => JSON.stringify(about).slice(0, 600))
    throw new Error(`Seed ${seed} fails at entry ${log.length}. The last entries:\n${last.join('\n')}`, {
      cause,
    })
  }
}

/** Compares them as the consistency checks do, so a false alarm of those fails here. */
function assertSameRows(
  machine: StateMachine<unknown>,
  one: readonly Row[],
  other: readonly Row[],
  message: string,
): void {
  const sumsOf = (rows: readonly Row[]) => new Map(rows.map((row) => [machine.checksumOf(row), row]))
  const [own, theirs] = [sumsOf(one), sumsOf(other)]
  const only = (some: typeof own, rest: typeof own) =>
    [...some].flatMap(([sum, { key, value }]) => (rest.has(sum) ? [] : `${String(key)} ${String(value)}`))
  const [left, right] = [only(own, theirs), only(theirs, own)]
  if (left.length + right.length > 0)
    assert.fail(`${message}\n${left.join('\n')}\nagainst\n${right.join('\n')}`)
}
