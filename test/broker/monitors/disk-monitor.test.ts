import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DiskMonitor } from '../../../src/broker/monitors/disk-monitor.ts'
import { turns, VirtualClock } from '../../support/virtual-clock.ts'
import { openConditions } from './open-conditions.ts'

function open() {
  const clock = new VirtualClock()
  const disk = { freeBytes: 100, full: false, error: undefined as Error | undefined }
  const { conditions, warnings } = openConditions(clock)
  const looks: boolean[] = []
  const monitor = new DiskMonitor({
    reservations: { isNeeded: () => false },
    store: {
      space: async () => {
        if (disk.error !== undefined) throw disk.error
        return { freeBytes: disk.freeBytes, full: disk.full }
      },
    },
    clock,
    fullDisk: { update: (isFull) => void looks.push(isFull) },
    conditions,
  })
  const pass = async (ms: number) => {
    clock.advance(ms)
    await turns(1)
  }
  return { clock, disk, monitor, warnings, looks, pass }
}

test('a full disk is detected, and so is freed space', async () => {
  const { disk, monitor, looks, pass } = open()
  assert.equal(monitor.freeBytes, undefined)
  await monitor.start()
  assert.deepEqual([monitor.freeBytes, monitor.isFull], [100, false])
  Object.assign(disk, { freeBytes: 1, full: true })
  await pass(2_000)
  assert.deepEqual([monitor.freeBytes, monitor.isFull], [1, true])
  disk.full = false
  await pass(2_000)
  assert.equal(monitor.isFull, false)
  assert.deepEqual(looks, [false, true, false])
  monitor.stop()
})

test('if the free space cannot be read, the previous state is kept and one warning is logged', async () => {
  const { disk, monitor, warnings, pass } = open()
  disk.full = true
  await monitor.start()
  disk.error = new Error('no such device')
  for (let look = 0; look < 3; look++) await pass(2_000)
  assert.equal(monitor.isFull, true)
  assert.equal(warnings.length, 1)
  assert.match(warnings[0]!, /no such device/)
  disk.error = undefined
  disk.full = false
  await pass(2_000)
  assert.equal(monitor.isFull, false)
  monitor.stop()
})

test('a stop during a check leaves no timer', async () => {
  const { clock, monitor } = open()
  const starting = monitor.start()
  monitor.stop()
  await starting
  assert.equal(clock.timerCount, 0)
})
