import assert from 'node:assert/strict'
import { test } from 'node:test'
import { align } from '../../../src/consensus/trace/align.ts'
import { complete } from '../../../src/consensus/trace/complete.ts'
import type { MessageTrace, TraceEvent } from '../../../src/consensus/trace/event.ts'
import { pack, unpack } from '../../../src/consensus/trace/packed.ts'
import { Random } from '../../support/random.ts'
import { arrowsOf, assertCausal } from './support.ts'

function merge(events: readonly TraceEvent[], toleranceMs: number): TraceEvent[] {
  return complete([...align(events, toleranceMs).values()])
}

function end(kind: MessageTrace['kind'], broker: number, peer: number, atMs: number, slot = 1): MessageTrace {
  return {
    kind,
    atMs,
    broker,
    peer,
    message: 'accept',
    ballot: '1.1.1',
    firstSlot: slot,
    lastSlot: slot,
    commit: 0,
  }
}

test('Keeps every message and lets none arrive before it left, however the clocks of five brokers differ', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new Random(seed)
    const errors = Array.from({ length: 6 }, () => random.next() * 4)
    const events = Array.from({ length: 20 }, (_, slot) => {
      const from = 1 + random.integer(5)
      const to = 1 + ((from + random.integer(4)) % 5)
      const arrivalMs = slot + 0.05 + random.next()
      return [
        end('sent', from, to, slot + errors[from]!, slot),
        end('received', to, from, arrivalMs + errors[to]!, slot),
      ]
    }).flat()
    const merged = merge(events, 4)
    assertCausal(merged)
    assert.equal(merged.length, events.length, `seed ${seed}`)
    assert.ok(merged.every((event) => !('isInferred' in event)))
  }
})

test('Infers the missing end of a message only if the message must have arrived', () => {
  const merged = merge([end('sent', 1, 3, 0), end('received', 1, 3, 5, 2), end('sent', 1, 3, 6, 3)], 1)
  assertCausal(merged)
  assert.deepEqual(arrowsOf(merged), ['1>3 accept', '3>1 accept'])
})

test('Stores each kind of event as numbers without loss', () => {
  const [broker, atMs, ballot] = [65_535, 1234.5678, '4294967295.4294967295.65535']
  const slots = { firstSlot: 2 ** 50, lastSlot: 2 ** 50 + 100_000 }
  const events: TraceEvent[] = [
    { kind: 'sent', atMs, broker, peer: 65_534, message: 'repairTrimmed', ballot, ...slots, commit: 2 ** 49 },
    {
      kind: 'received',
      atMs,
      broker,
      peer: 1,
      message: 'preVote',
      ballot: '0',
      firstSlot: 8,
      lastSlot: 7,
      commit: 0,
    },
    { kind: 'syncing', atMs, broker, id: 9, ballot, ...slots },
    { kind: 'synced', atMs, broker, id: 9 },
    { kind: 'role', atMs, broker, role: 'retired', ballot },
    { kind: 'chosen', atMs, broker, ballot, ...slots },
  ]
  assert.deepEqual(unpack(events.flatMap(pack), broker, 0), events)
})
