import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { PendingAppends } from '../../../src/api/service/resources/pending-appends.ts'

test('exactly the appends that are overdue and not removed are given up, oldest first', () => {
  const steps = fc.array(fc.tuple(fc.constantFrom('add', 'add', 'remove', 'sweep'), fc.nat(6)), {
    size: 'medium',
  })
  fc.assert(
    fc.property(steps, (list) => {
      const appends = new PendingAppends()
      const all: ReturnType<PendingAppends['add']>[] = []
      const waiting = new Set<number>()
      const givenUp: number[] = []
      for (const [step, back] of list) {
        const dueMs = step === 'add' ? all.length : all.length - 1 - back
        if (step === 'add') {
          all.push(appends.add(dueMs, () => givenUp.push(dueMs)))
          waiting.add(dueMs)
        } else if (step === 'sweep') {
          appends.giveUpOverdue(dueMs)
          const overdue = [...waiting].filter((each) => each <= dueMs && waiting.delete(each))
          assert.deepEqual(givenUp.splice(0), overdue)
        } else if (dueMs >= 0) {
          appends.remove(all[dueMs]!)
          waiting.delete(dueMs)
        }
      }
    }),
  )
})
