import assert from 'node:assert/strict'
import { UNKNOWN_CALLER, type Principal } from '../../../src/services/access/principal.ts'
import { locateTicket, TICKET_LIFETIME_MS, TicketStore } from '../../../src/services/access/tickets.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { upTo } from '../../support/lists.ts'
import { test } from '../../support/runner/tiers.ts'

const LARGE = { kind: 'token', keyId: 'k', grants: ['x'.repeat(100_000)], expiresAtMs: 1 } as const

function setUp() {
  const clock = { nowMs: 0 }
  const store = new TicketStore(brokerId(7), () => clock.nowMs)
  const create = (name: string, identity: Principal['identity'] = { kind: 'key', keyId: 'k' }) =>
    store.create({ ...UNKNOWN_CALLER, id: `api-key:${name}`, identity }, undefined)
  return { clock, create, works: (ticket: string) => store.take(locateTicket(ticket).digest) !== undefined }
}

test('a ticket works once, and only within its lifetime', () => {
  const { clock, create, works } = setUp()
  const [used, late] = [create('ada'), create('ada')]
  assert.equal(locateTicket(used).broker, 7)
  clock.nowMs = TICKET_LIFETIME_MS - 1
  assert.deepEqual([works(used), works(used)], [true, false])
  clock.nowMs++
  assert.equal(works(late), false)
})

test('a user who hoards tickets loses only its own oldest ones', () => {
  const { create, works } = setUp()
  const other = create('ada')
  const hoard = upTo(500).map(() => create('mallory', LARGE))
  assert.deepEqual([hoard[0]!, hoard.at(-1)!].map(works), [false, true])
  assert.ok(works(other))
})

test('all tickets together stay within their memory', () => {
  const { create, works } = setUp()
  const kept = upTo(500)
    .map((n) => create(`user-${n}`, LARGE))
    .map(works)
  assert.deepEqual([kept[0], kept.at(-1)], [false, true])
  assert.ok(kept.filter(Boolean).length * 100_000 <= 16 * 1024 * 1024)
})
