import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { startBroker } from '../../../src/broker/broker.ts'
import { loadConfig } from '../../../src/broker/config/config.ts'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { changesBetween, untilReady, watchCluster, watchSlowStart } from '../../../src/cli/dev/watch.ts'
import { eventually } from '../../support/eventually.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { startFaultyProxy } from '../faulty-proxy.ts'
import { commandsAt, DEAD_URL } from '../run-command.ts'

function look(controller: string | undefined, ...brokers: (readonly [state: string, leaderCount: number])[]) {
  const items = brokers.map(([state, leaderCount], index) => ({ id: String(index + 1), state, leaderCount }))
  return { controller, brokers: items }
}

describe('changesBetween', () => {
  test('reports changes of state, controller and leaders', () => {
    const before = look('1', ['alive', 2], ['alive', 1])
    assert.deepEqual(changesBetween(before, before), [])
    assert.deepEqual(changesBetween(before, look('2', ['dead', 0], ['alive', 3])), [
      'broker 1 is dead',
      'the controller is broker 2',
      'partitions led: broker 1: 0, broker 2: 3',
    ])
    assert.deepEqual(changesBetween(before, look(undefined, ['alive', 2], ['alive', 1])), [
      'there is no controller',
    ])
  })
})

test('the watchers of a dev cluster', async (t) => {
  const { publicUrl: url } = await startLocalBroker(t)
  // Its peers never start.
  const [port = 0] = await freePorts(1, '127.0.0.1', new Set())
  const seeds = `1=127.0.0.1:${port},2=127.0.0.1:2,3=127.0.0.1:3`
  const flags = {
    brokerId: '1',
    dataFolder: tempDir(t),
    'public.port': '0',
    'internal.port': String(port),
    seeds,
    logLevel: 'error',
  }
  const lonely = await startBroker(loadConfig({ file: undefined, env: {}, flags }).config)
  t.after(() => lonely.stop())
  lonely.ready.catch(() => undefined)
  const started = (...urls: string[]) => urls.map((each, index) => ({ id: String(index + 1), url: each }))

  await t.test('a cluster is up when a majority is ready and the others were waited for', async () => {
    await untilReady(started(url, url, lonely.publicUrl), 100)
    await untilReady(started(url, url, url), 60_000)
  })

  await t.test('without a majority the start fails, with the reason of each broker', async () => {
    await assert.rejects(untilReady(started(url, lonely.publicUrl, DEAD_URL), 100), {
      message:
        /^The cluster is not ready after 0\.1 s: Broker 2: (?!It does not respond|It gives no).+ Broker 3: It does not respond\.$/,
    })
  })

  await t.test('each reason for a slow start is reported once', async (t) => {
    const proxy = await startFaultyProxy(t, lonely.publicUrl)
    const reported: string[] = []
    const urls = new Map([
      ['1', url],
      ['2', proxy.url],
    ])
    const watch = watchSlowStart({
      urls,
      afterMs: 0,
      everyMs: 5,
      report: (sentence) => void reported.push(sentence),
    })
    t.after(() => watch.stop())
    const polled = async () => {
      const seen = proxy.requests.length
      await eventually(() => assert.ok(proxy.requests.length >= seen + 4))
    }
    await polled()
    await lonely.stop()
    await polled()
    assert.equal(new Set(reported).size, reported.length)
    assert.ok(
      reported.length >= 2 &&
        reported.every((sentence) => sentence.startsWith('Broker 2 is not ready yet: ')),
    )
    assert.equal(reported.at(-1), 'Broker 2 is not ready yet: It does not respond.')
  })

  await t.test('a change is read from the next broker, and reported once', async (t) => {
    const proxy = await startFaultyProxy(t, url)
    const changes: string[] = []
    const watch = watchCluster(() => [DEAD_URL, proxy.url], {
      everyMs: 5,
      onChange: (change) => void changes.push(change),
    })
    t.after(() => watch.stop())
    await eventually(() => assert.ok(proxy.requests.length >= 4))
    await commandsAt(url)('topic create orders --partitions 1')
    await eventually(() => assert.equal(changes.length, 1))
    const seen = proxy.requests.length
    await eventually(() => assert.ok(proxy.requests.length >= seen + 4))
    assert.deepEqual(changes, ['partitions led: broker 1: 1'])
  })
})
