// The rule of backups under work that never stops. test/cli/backup/cut.test.ts has the single cases.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { SerialQueue } from '../../../src/base/time/serial-queue.ts'
import { startBackupScene, startSite } from '../../cli/backup/backup-scene.ts'
import { beforeMarkers, checkChain, startChain, WITH_KAFKA } from '../../cli/backup/work-chain.ts'
import { Random } from '../../support/random.ts'

const BACKUP_COUNT = 4

test('a backup keeps the rule if each kind of work goes one step further before each of its requests', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t, WITH_KAFKA)
  const { addJob, finishJob, overlap, passOn, parkJob, passOnLater } = await startChain(t, source)
  const rounds = [
    [addJob, finishJob, overlap, passOn],
    [addJob, parkJob, passOnLater],
  ]
  const turns = new SerialQueue()
  let count = 0
  source.proxy.fault = () =>
    turns.run(async () => {
      for (const step of rounds[count++ % rounds.length]!) await step()
    })
  await backUp()
  await restore()
  assert.ok((await checkChain(fresh)) > 0)
})

test('backups keep the rule under concurrent work, with random delays of requests and markers', async (t) => {
  const seed = Number(process.env['SEED'] ?? Date.now() % 1_000_000)
  t.diagnostic(`SEED=${seed}`)
  const random = new Random(seed)
  const { source, backUp, restore } = await startBackupScene(t, WITH_KAFKA)
  const { overlap, ...steps } = await startChain(t, source)
  beforeMarkers(t, () => sleep(random.exponential(20)))
  source.proxy.fault = () => sleep(random.exponential(20))
  const stop = new AbortController()
  const mix: (() => Promise<unknown>)[] = [...Object.values(steps), steps.addJob, steps.finishJob]
  const working = Promise.all(
    [[overlap], mix, mix, mix].map(async (choices) => {
      while (!stop.signal.aborted) await random.pick(choices)()
    }),
  )
  const ids: string[] = []
  const backingUp = async () => {
    while (ids.length < BACKUP_COUNT) ids.push((await backUp()).id)
  }
  await Promise.all([working, backingUp().finally(() => stop.abort())])
  let finishedCount = 0
  for (const id of ids) {
    const site = await startSite(t)
    await restore(`--backup ${id}`, site)
    finishedCount += await checkChain(site)
  }
  assert.ok(finishedCount > 0)
})
