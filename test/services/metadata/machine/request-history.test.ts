import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StoredState } from '../../../../src/replication/replica/row-machine.ts'
import { topicId } from '../../../../src/base/ids.ts'
import { InvariantError } from '../../../../src/base/invariant.ts'
import {
  PAST_REQUESTS_MAX,
  RequestHistory,
} from '../../../../src/services/metadata/machine/tables/request-history.ts'

const T1 = topicId('t1')

function remembered(count: number): RequestHistory {
  const requests = new RequestHistory(new StoredState())
  for (let at = 1; at <= count; at++)
    requests.remember({ requestId: `r${at}`, topicId: T1, created: at % 2 === 1 })
  return requests
}

/** The number and the request id of each changed row. */
function changes(requests: RequestHistory): unknown[] {
  return requests
    .takeRows()
    .map(({ key, value }) => [
      Buffer.from(key).readUIntBE(1, 6),
      value && (JSON.parse(Buffer.from(value).toString()) as { requestId: string }).requestId,
    ])
}

test('the outcome of a request is stored once', () => {
  const requests = remembered(2)
  requests.remember({ requestId: 'r1', topicId: topicId('t2'), created: false })
  assert.deepEqual(requests.find('r1'), { number: 1, requestId: 'r1', topicId: T1, created: true })
  assert.equal(requests.find('r3'), undefined)
  assert.deepEqual(changes(requests), [
    [1, 'r1'],
    [2, 'r2'],
  ])
  assert.deepEqual(requests.takeRows(), [])
})

test('beyond the bound the oldest are forgotten', () => {
  const requests = remembered(PAST_REQUESTS_MAX)
  requests.takeRows()
  requests.remember({ requestId: 'last', topicId: T1, created: true })
  assert.equal(requests.find('r1'), undefined)
  assert.ok(requests.find('r2'))
  const number = PAST_REQUESTS_MAX + 1
  assert.deepEqual(changes(requests), [
    [number, 'last'],
    [1, undefined],
  ])
})

test('restoring requires ascending numbers and continues after the last', () => {
  const rows = remembered(3).takeRows()
  const requests = new RequestHistory(new StoredState())
  requests.restore(rows)
  assert.deepEqual(requests.takeRows(), [], 'What is read has not changed.')
  requests.remember({ requestId: 'next', topicId: T1, created: true })
  assert.equal(requests.find('next')?.number, 4)
  assert.throws(() => new RequestHistory(new StoredState()).restore(rows.toReversed()), InvariantError)
})
