import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  brokerConnectionsWithin,
  connectionsWithin,
  openFilesMax,
} from '../../../src/broker/config/open-files.ts'

test('clients may use three quarters of the file descriptors', () => {
  assert.equal(connectionsWithin(1_024), 768)
  assert.equal(connectionsWithin(Infinity), Infinity)
  assert.ok(openFilesMax() > 0)
})

test('peers may use an eighth of the file descriptors, and at least enough for 64 brokers', () => {
  assert.equal(brokerConnectionsWithin(1_024), 256)
  assert.equal(brokerConnectionsWithin(20_000), 2_500)
  assert.equal(brokerConnectionsWithin(Infinity), Infinity)
})
