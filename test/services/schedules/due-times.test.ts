import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nextTurn } from '../../../src/services/schedules/port/cron.ts'

/** Each turn counts from just after the previous one, as the firing does. */
function turns(cron: string, timeZone: string, after: string, count: number): string[] {
  let atMs = Date.parse(after)
  return Array.from({ length: count }, () => {
    atMs = nextTurn({ cron, timeZone }, atMs + 20)!
    return new Date(atMs).toISOString().slice(0, 16)
  })
}

test('a time that daylight saving skips fires when the gap ends', () => {
  assert.deepEqual(turns('30 2 * * *', 'Europe/Berlin', '2027-03-27T00:00Z', 3), [
    '2027-03-27T01:30',
    '2027-03-28T01:00',
    '2027-03-29T00:30',
  ])
})

test('a time that daylight saving repeats fires once, and an hourly schedule fires every hour', () => {
  assert.deepEqual(turns('30 2 * * *', 'Europe/Berlin', '2027-10-30T12:00Z', 2), [
    '2027-10-31T00:30',
    '2027-11-01T01:30',
  ])
  assert.deepEqual(turns('0 * * * *', 'Europe/Berlin', '2027-10-30T23:30Z', 3), [
    '2027-10-31T00:00',
    '2027-10-31T01:00',
    '2027-10-31T02:00',
  ])
})

test('each time of a list fires once when the clocks change', () => {
  const inNewYork = (cron: string, after: string) => turns(cron, 'America/New_York', after, 2)
  assert.deepEqual(inNewYork('30 2,14 * * *', '2027-03-14T00:00Z'), ['2027-03-14T07:00', '2027-03-14T18:30'])
  assert.deepEqual(inNewYork('0,30 2 * * *', '2027-03-14T00:00Z'), ['2027-03-14T07:00', '2027-03-15T06:00'])
  assert.deepEqual(inNewYork('30 1,13 * * *', '2027-11-07T00:00Z'), ['2027-11-07T05:30', '2027-11-07T18:30'])
})

test('another spelling of a zone takes no more memory', (t) => {
  turns('@daily', 'Asia/Tokyo', '2027-01-01T00:00Z', 1)
  const formats = t.mock.method(Intl, 'DateTimeFormat')
  assert.deepEqual(turns('@daily', 'aSIA/toKyo', '2027-01-01T00:00Z', 1), ['2027-01-01T15:00'])
  assert.equal(formats.mock.callCount(), 0)
})

test('rare days and the turn of the year are found, and impossible days are not', () => {
  assert.deepEqual(turns('0 0 29 2 *', 'UTC', '2096-03-01T00:00Z', 1), ['2104-02-29T00:00'])
  assert.deepEqual(turns('0 20 * * *', 'America/New_York', '2027-01-01T00:30Z', 1), ['2027-01-01T01:00'])
  assert.deepEqual(turns('@monthly', 'UTC', '2027-01-05T00:00Z', 1), ['2027-02-01T00:00'])
  assert.equal(nextTurn({ cron: '0 0 31 4 *', timeZone: 'UTC' }, Date.UTC(2027, 0)), undefined)
})
