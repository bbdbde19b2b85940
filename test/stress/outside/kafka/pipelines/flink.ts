import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { call } from '../../../../system/api.ts'
import { OUTSIDE, type CheckOutcome } from '../../prepare.ts'
import { flinkJob } from '../java.ts'
import { codeOfPage } from '../manual.ts'
import { lineOf, numbered, Scene } from '../scene.ts'

const PAGE = 'guides/kafka-pipelines.md'

/** A Flink job copies a topic through the manual's sink. At last all brokers are killed together with the job. */
export function checkWithFlink(): Promise<CheckOutcome> {
  return Scene.run(async (scene) => {
    await scene.createTopics('orders', 'invoices')
    const source = join(scene.folder, 'Copy.java')
    const sink = codeOfPage(PAGE, 'java').replace('synod-1:9092', scene.bootstrap)
    writeFileSync(
      source,
      readFileSync(join(OUTSIDE, 'kafka/java/Copy.java.in'), 'utf8').replace('SINK;\n', sink),
    )
    const checkpoints = join(scene.folder, 'checkpoints')
    const start = (...more: string[]) =>
      scene.serve(
        flinkJob(source, [
          '--brokers',
          scene.bootstrap,
          '--execution.checkpointing.dir',
          `file://${checkpoints}`,
          ...more,
        ]),
      )
    const write = (records: ReturnType<typeof numbered>): Promise<void> =>
      scene.write(
        'orders',
        records.map((record) => ({ key: record.key, text: lineOf(record) })),
      )
    const copied = async (): Promise<number> => (await scene.read('invoices')).length

    const first = start()
    const fed = await scene.feedOverKills(write, copied)
    // Kill the job while a transaction holds records. The next one must end it, or else readers would wait for its timeout.
    let count = fed
    await scene.until(async () => {
      await write(numbered(count, (count += 25)))
      const { body } = await call(scene.url, '/v1/topics/invoices')
      assert.ok(JSON.stringify(body).includes('heldBack'), 'No transaction is open.')
    })
    const { cluster } = scene
    await Promise.all([scene.dismiss(first).kill(), ...cluster.ids.map((id) => cluster.end(id, 'SIGKILL'))])
    await Promise.all(cluster.ids.map((id) => cluster.launch(id)))
    start('--execution.state-recovery.path', `file://${latestCheckpoint(checkpoints)}`)
    await write(numbered(count, (count += 100)))
    await scene.reaches(copied, count)
    // The sink's records have no keys, so they keep no order across its partitions.
    assert.deepEqual((await scene.read('invoices')).sort(), numbered(0, count).map(lineOf).sort())
    return `${count} records copied exactly once, while each broker was killed, and then all of them with the job`
  })
}

/** The folder of the only job's last complete checkpoint. */
function latestCheckpoint(folder: string): string {
  const job = join(folder, readdirSync(folder)[0]!)
  const complete = readdirSync(job).filter((name) => existsSync(join(job, name, '_metadata')))
  return join(job, complete.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).at(-1)!)
}
