import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hashPartition, murmur2 } from '../../../src/services/log/port/partitioner.ts'

test('murmur2 gives the values of Kafka’s UtilsTest', () => {
  for (const [key, hash] of Object.entries({
    '21': -973932308,
    foobar: -790332482,
    'a-little-bit-long-string': -985981536,
    'a-little-bit-longer-string': -1486304829,
    lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8: -58897971,
    abc: 479470107,
  }))
    assert.equal(murmur2(Buffer.from(key)), hash, key)
})

test('murmur2 drops the sign bit as Kafka does, and crc32 keeps it', () => {
  assert.equal(hashPartition('murmur2', '21', 1_000), (2 ** 31 - 973932308) % 1_000)
  assert.equal(hashPartition('crc32', Buffer.from('123456789'), 1_000), 0xcbf43926 % 1_000)
})
