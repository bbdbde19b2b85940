import assert from 'node:assert/strict'
import type { IncomingMessage } from 'node:http'
import { UNKNOWN_CALLER, type Limits } from '../../../src/services/access/principal.ts'
import { ClientAddresses } from '../../../src/api/http/server/client-address.ts'
import { Meter } from '../../../src/services/access/limits/meter.ts'
import { CALLERS_MAX, UsageTable } from '../../../src/services/access/limits/usage.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'
import { test } from '../../support/runner/tiers.ts'

function scene(limits: Limits) {
  const clock = new VirtualClock()
  const usage = new UsageTable(clock)
  return {
    clock,
    usage,
    meterOf: (address: string) => new Meter(usage, { ...UNKNOWN_CALLER, limits }, address),
  }
}

function admitted(meter: Meter): number {
  for (let count = 0; ; count++) {
    try {
      meter.admitRequest()
    } catch {
      return count
    }
  }
}

test('a bucket holds five seconds, and then admits its rate', () => {
  const { clock, meterOf } = scene({ requestsPerSecond: 100 })
  const meter = meterOf('a')
  clock.advance(60_000)
  assert.equal(admitted(meter), 500)
  let count = 0
  for (let step = 0; step < 1_000; step++) {
    clock.advance(7)
    count += admitted(meter)
  }
  assert.ok(Math.abs(count - 700) <= 1, String(count))
})

test('a debt lasts as long as retryAfterMs says', () => {
  const { clock, usage, meterOf } = scene({ readBytesPerSecond: 1_000 })
  meterOf('a').pay('readBytesPerSecond', 25_000)
  assert.throws(() => meterOf('a').check('readBytesPerSecond'), { retryAfterMs: 20_001 })
  clock.advance(20_000)
  usage.sweep()
  assert.throws(() => meterOf('a').check('readBytesPerSecond'), { retryAfterMs: 1 })
  clock.advance(1)
  meterOf('a').check('readBytesPerSecond')
})

test('a subject’s debt reaches its API key as it is paid off, and no other token clears it', () => {
  const { clock, usage } = scene({})
  const rate = 'readBytesPerSecond'
  const meterOf = (id: string, limits: Limits, keyLimits: Limits) =>
    new Meter(usage, { ...UNKNOWN_CALLER, id: 'key', limits, share: { id, keyLimits } }, '')
  const subject = (id: string) => meterOf(id, { [rate]: 250 }, { [rate]: 1_000 })
  const wait = () => {
    for (let second = 0; second < 60; second++) {
      clock.advance(1_000)
      usage.sweep()
    }
  }
  subject('eve').pay(rate, 1e6)
  subject('ada').check(rate)
  meterOf('eve', { requestsPerSecond: 1 }, {}).admitRequest()
  wait()
  subject('ada').check(rate)
  assert.throws(() => subject('eve').check(rate), /limit of 250/)
  for (const id of 'abcde') subject(id).pay(rate, 1e6)
  wait()
  assert.throws(() => subject('ada').check(rate), /The API key of .* limit of 1000/)
})

test('a caller without limits reads no clock and needs no memory', (t) => {
  const { clock, usage, meterOf } = scene({})
  const nowMs = t.mock.method(clock, 'nowMs')
  const meter = meterOf('a')
  meter.admitRequest()
  meter.pay('produceBytesPerSecond', 1e9)
  assert.equal(meter.pause('produceBytesPerSecond'), undefined)
  assert.deepEqual([nowMs.mock.callCount(), usage.size], [0, 0])
})

test('the table stays bounded, and empties when the buckets are full again @long', () => {
  const { clock, usage, meterOf } = scene({ requestsPerSecond: 1 })
  for (let address = 0; address < CALLERS_MAX * 1.2; address++) meterOf(String(address)).admitRequest()
  assert.ok(usage.size <= CALLERS_MAX && usage.size >= CALLERS_MAX * 0.9)
  clock.advance(1_000)
  usage.sweep()
  assert.equal(usage.size, 0)
})

test('anonymous callers of one IPv6 /64 network share their limits', () => {
  const { meterOf } = scene({})
  const ids = ['2001:db8::1', '2001:0DB8:0:0:9:9:9:9', '2001:db8:0:1::1', '2001:db8::1:2:3:4:5'].map(
    (address) => meterOf(address).callerId,
  )
  assert.deepEqual(ids, ['2001:db8:0:0::/64', '2001:db8:0:0::/64', '2001:db8:0:1::/64', '2001:db8:0:1::/64'])
})

test('a client cannot choose its address', () => {
  const addresses = new ClientAddresses(['10.0.0.0/8', '::1'])
  const addressOf = (remoteAddress: string, forwarded: string) =>
    addresses.of({
      socket: { remoteAddress },
      headers: { 'x-forwarded-for': forwarded },
    } as unknown as IncomingMessage)
  assert.equal(addressOf('::ffff:192.0.2.1', '6.6.6.6'), '192.0.2.1')
  assert.equal(addressOf('::ffff:10.0.0.1', '6.6.6.6, 192.0.2.1:4711, 10.0.0.2'), '192.0.2.1')
  assert.equal(addressOf('::1', '[2001:db8::1]:80'), '2001:db8::1')
  assert.equal(addressOf('10.0.0.1', '6.6.6.6, key:admin'), '10.0.0.1')
})
