import assert from 'node:assert/strict'
import { call } from '../../../../system/api.ts'
import type { CheckOutcome } from '../../prepare.ts'
import { startConnect } from '../connect.ts'
import { kafkaTool } from '../java.ts'
import { codeOfPage } from '../manual.ts'
import { withPostgres } from './postgres.ts'
import { assertOnceInOrder, lineOf, Scene } from '../scene.ts'

const PAGE = 'guides/kafka-pipelines.md'
const TOPIC = 'shop.public.orders'

interface Change {
  readonly op: 'r' | 'c' | 'u'
  readonly after: { readonly key: string; readonly text: string }
}

/** The manual's connector takes a snapshot of a table, and then follows its inserts and updates. */
export function checkWithDebezium(): Promise<CheckOutcome> {
  return Scene.run((scene) =>
    withPostgres(scene, async ({ port, psql }) => {
      await psql(
        `CREATE TABLE orders (key text PRIMARY KEY, text text); INSERT INTO orders VALUES ('old', '1');`,
      ).finish()
      const putConnector = await startConnect(scene, 1)
      const settings = JSON.parse(codeOfPage(PAGE, 'json')) as object
      await putConnector('shop', { ...settings, 'database.hostname': '127.0.0.1', 'database.port': port })
      await scene.until(async () => assert.equal((await call(scene.url, `/v1/topics/${TOPIC}`)).status, 200))
      const consumer = scene.serve(
        kafkaTool(
          `consumer.ConsoleConsumer --bootstrap-server ${scene.bootstrap} --topic ${TOPIC} --from-beginning --isolation-level read_committed`,
        ),
      )
      const arrived = (): number => consumer.lines.length
      await scene.reaches(arrived, 1)

      const session = psql('')
      const count = await scene.feedOverKills((records) => {
        for (const { key, text } of records)
          session.write(
            `INSERT INTO orders VALUES ('${key}', '${text}') ON CONFLICT (key) DO UPDATE SET text = '${text}';\n`,
          )
      }, arrived)
      await session.finish()
      await scene.reaches(arrived, 1 + count)
      const [snapshot, ...changes] = consumer.events<Change>()
      assert.deepEqual([snapshot!.op, snapshot!.after.key], ['r', 'old'])
      assertOnceInOrder(
        changes.map(({ after }) => lineOf(after)),
        count,
      )
      return `a snapshot and ${count} changes, each once and in order per row, while each broker was killed`
    }),
  )
}
