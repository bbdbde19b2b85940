import type { TestContext } from 'node:test'
import { postBatch } from '../../src/cli/client/calls.ts'
import { upTo } from '../support/lists.ts'
import { startLocalBroker } from '../support/local-broker.ts'
import { startFaultyProxy } from './faulty-proxy.ts'
import { clusterAt, commandsAt } from './run-command.ts'

/** One real broker for the tests of a file. Each of them gets its own topic, and its own proxy. */
export async function startTopicBroker(t: TestContext) {
  const { publicUrl: url } = await startLocalBroker(t)
  const cluster = clusterAt(url)
  const direct = commandsAt(url)
  let topicCount = 0
  /** `counts[p]` records go to partition p. The text of each is `v` and its offset. */
  return async (inner: TestContext, counts: readonly number[] = [0]) => {
    const name = `t${++topicCount}`
    const proxy = await startFaultyProxy(inner, url)
    const put = (...records: readonly object[]) =>
      postBatch(
        cluster,
        name,
        records.map((record) => JSON.stringify(record)),
        {},
      )
    const create = async () => {
      await direct(`topic create ${name} --partitions ${counts.length}`)
      const records = counts.flatMap((count, partition) =>
        upTo(count).map((offset) => ({ partition, text: `v${offset}` })),
      )
      if (records.length > 0) await put(...records)
    }
    await create()
    return {
      name,
      cluster,
      proxy,
      put,
      /** Runs a command through the proxy. */
      run: commandsAt(proxy.url),
      direct,
      recreate: () => direct(`topic delete ${name} --yes`).then(create),
      /** As `synod tail` prints them, sorted. */
      stored: async () => (await direct(`tail ${name} --until latest`)).split('\n').filter(Boolean).sort(),
    }
  }
}
