import assert from 'node:assert/strict'
import fc from 'fast-check'
import {
  boundedTerms,
  survivingEnd,
  termAt,
  termBefore,
  TERMS_MAX,
  allTerms,
  type History,
} from '../../src/base/terms.ts'
import { test } from '../support/runner/tiers.ts'

/** A topic of two partitions. Each record is a number that no other record has. */
interface Copy extends History {
  readonly logs: readonly (readonly number[])[]
}

const step = fc.record({
  of: fc.nat(),
  kind: fc.constantFrom('append', 'append', 'recover', 'restore'),
  partition: fc.nat(1),
  cuts: fc.tuple(fc.nat(4), fc.nat(4)),
})

test('among all states of a topic and its restored copies, no name has two records, and no valid cursor skips one @long', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const live: Copy[] = [{ id: 'first', logs: [[], []] }]
      const states = [...live]
      for (const [count, { of, kind, partition, cuts }] of steps.entries()) {
        const at = of % live.length
        const before = kind === 'restore' ? states[of % states.length]! : live[at]!
        const isTouched = (index: number) => kind === 'restore' || index === partition
        const changed = (log: readonly number[], index: number) =>
          kind === 'append' ? [...log, count] : log.slice(0, Math.max(0, log.length - cuts[index]!))
        const logs = before.logs.map((log, index) => (isTouched(index) ? changed(log, index) : log))
        const term = {
          id: `term ${count}`,
          starts: logs.map((log, index) => (isTouched(index) ? log.length : null)),
        }
        const terms = kind === 'append' ? before.terms : boundedTerms([...allTerms(before), term])
        const after = { id: kind === 'restore' ? term.id : before.id, terms, logs }
        live[kind === 'restore' ? live.length : at] = after
        states.push(after)
        assert.ok(allTerms(after).length <= TERMS_MAX)
        if (allTerms(before).length < TERMS_MAX)
          for (const [index, log] of logs.entries())
            for (const [offset, record] of log.entries())
              if (before.logs[index]![offset] === record)
                assert.equal(termAt(after, index, offset), termAt(before, index, offset))
      }
      const records = new Map<string, number>()
      for (const state of states) {
        for (const [partition, log] of state.logs.entries())
          for (const [offset, record] of log.entries()) {
            const name = `${termAt(state, partition, offset)}-${partition}-${offset}`
            assert.equal(records.get(name) ?? record, record, name)
            records.set(name, record)
          }
        const term = termBefore(state, new Map(state.logs.map((log, partition) => [partition, log.length])))
        for (const other of live) {
          const isValid = state.logs.every(
            (log, partition) => log.length <= (survivingEnd(other, term, partition) ?? -1),
          )
          const isPrefix = state.logs.every((log, partition) =>
            log.every((record, offset) => other.logs[partition]![offset] === record),
          )
          // A copy that was restored from an earlier backup has a term for what it lacks.
          if (isValid) assert.ok(isPrefix)
        }
      }
    }),
  )
})

test('the records of a partition that is added after a restore belong to the new term', () => {
  const topic = {
    id: 'new',
    terms: [
      { id: 'old', starts: [] },
      { id: 'new', starts: [5] },
    ],
  }
  assert.deepEqual([termAt(topic, 0, 4), termAt(topic, 0, 5), termAt(topic, 1, 0)], ['old', 'new', 'new'])
  assert.equal(survivingEnd(topic, 'old', 1), 0)
})
