import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tail } from '../../../src/cli/commands/tail.ts'
import { collectOutput } from '../../cli/run-command.ts'
import { eventually } from '../../support/eventually.ts'
import { launchBroker } from '../../support/served-broker.ts'
import { tcpProxy } from '../../support/tcp-proxy.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, json } from '../api.ts'

/** Starts after the three records that each partition has. */
const STARTS: Readonly<Record<string, (url: string) => Promise<string>>> = {
  offsets: () => Promise.resolve('0@3,1@3'),
  async time() {
    const storedMs = Date.now()
    await eventually(() => assert.ok(Date.now() > storedMs))
    return `time:${new Date().toISOString()}`
  },
  async cursor(url) {
    const { body } = await call(url, '/v1/topics/cursor/records')
    return `cursor:${String(body['cursor'])}`
  },
}

test('tail keeps its start position in a partition that had no records before a reconnect', async (t) => {
  const broker = await launchBroker(tempDir(t))
  t.after(() => broker.stop())
  const proxy = await tcpProxy(t, Number(new URL(broker.url).port), (chunk) => chunk)
  for (const [topic, startOf] of Object.entries(STARTS)) {
    const put = async (...partitions: readonly number[]): Promise<void> => {
      const records = partitions.map((partition) => ({ partition, text: 'x' }))
      const answer = await call(broker.url, `/v1/topics/${topic}/batches`, json('POST', { records }))
      assert.equal(answer.status, 201)
    }
    await call(broker.url, `/v1/topics/${topic}`, json('PUT', { partitions: 2 }))
    await put(0, 0, 0, 1, 1, 1)
    const from = await startOf(broker.url)
    await put(0)
    const { output, lines } = collectOutput()
    const abort = new AbortController()
    t.after(() => abort.abort())
    const url = `http://127.0.0.1:${proxy.port}`
    tail(topic, { url, follow: true, from }, output, abort.signal).catch(() => undefined)
    await eventually(() => assert.deepEqual(lines, ['0@3 x']))
    proxy.breakConnections()
    await put(1)
    await eventually(() => assert.deepEqual(lines, ['0@3 x', '1@3 x'], topic))
  }
})
