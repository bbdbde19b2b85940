import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { test } from 'node:test'
import { runSynod } from '../../cli/run-synod.ts'
import { eventually, within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, json, produce } from '../api.ts'
import { readAll } from '../read-all.ts'
import { withMachines, type Machine } from '../recovery-round.ts'

async function valuesAt({ url }: Machine): Promise<readonly string[]> {
  return (await readAll(url, 'orders', 1)).map(({ value }) => value)
}

test('a stopped broker recovers alone, and the lost brokers cannot return with their old data', (t) =>
  withMachines(tempDir(t), 3, async ([survivor, ...lost]) => {
    const recover = (...args: string[]) =>
      runSynod(['unsafe-recover', '--config', survivor!.configFile, ...args])
    await call(survivor!.url, '/v1/topics/orders', json('PUT', {}))
    await eventually(async () => assert.equal((await produce(survivor!.url, 'orders', 'kept')).status, 201))
    await eventually(async () => assert.deepEqual(await valuesAt(survivor!), ['kept']))
    assert.equal((await recover('--yes-lose-data')).code, 73)
    await survivor!.kill()
    await within(30_000, async () =>
      assert.equal((await produce(lost[0]!.url, 'orders', 'lost')).status, 201),
    )
    for (const machine of lost) await machine.kill()

    const looked = await recover()
    assert.equal(looked.code, 1, looked.err)
    assert.match(looked.out, /orders\/0 +\d \d \d +broker 1 +records from offset \d on/)
    const done = await recover('--yes-lose-data')
    assert.equal(done.code, 0, done.err)
    survivor!.start()
    await survivor!.ready()
    await eventually(async () => assert.equal((await produce(survivor!.url, 'orders', 'new')).status, 201))

    for (const machine of lost) machine.start()
    for (const machine of lost) {
      assert.equal(await machine.ended, 73)
      assert.match(machine.log, /The cluster was recovered without this broker's store/)
      machine.start()
    }
    for (const machine of lost) {
      await machine.ready()
      await within(30_000, async () => assert.deepEqual(await valuesAt(machine), ['kept', 'new']))
      assert.ok(readdirSync(machine.dataFolder).some((name) => name.startsWith('damaged-')))
    }
  }))
