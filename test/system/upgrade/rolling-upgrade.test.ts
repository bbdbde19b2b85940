import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'

import { recoverUnsafely, startBroker, type RunningBroker } from '../../../src/broker/broker.ts'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { loadConfig } from '../../../src/broker/config/config.ts'
import { Metadata } from '../../../src/services/metadata/machine/metadata.ts'
import { SUPPORTED_LEVELS } from '../../../src/base/feature-level.ts'
import { TOPIC_SETTINGS } from '../../../src/base/topic-settings.ts'
import { runSynod } from '../../cli/run-synod.ts'
import { eventually } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, json, produce } from '../api.ts'
import { contents } from './recording.ts'

const PATIENT = { timeoutMs: 60_000 }

/** Brokers on LevelDB and HTTP, each of which imitates the version that supports levels up to `max`. */
async function realCluster(t: TestContext, size: number) {
  const brokers = new Map<number, RunningBroker>()
  t.after(() => Promise.all([...brokers.values()].map((broker) => broker.stop())))
  const folder = tempDir(t)
  const ports = await freePorts(size + 1, '127.0.0.1', new Set())
  const seeds = ports
    .slice(0, size)
    .map((port, index) => `${index + 1}=127.0.0.1:${port}`)
    .join()
  const configOf = (id: number) => {
    const flags = {
      brokerId: `${id}`,
      dataFolder: join(folder, `${id}`),
      'public.port': '0',
      'internal.port': `${ports[id - 1]}`,
      seeds,
      logLevel: 'error',
    }
    return loadConfig({ file: undefined, env: {}, flags }).config
  }
  const start = async (id: number, max: number) => {
    await brokers.get(id)?.stop()
    const broker = await startBroker({
      ...configOf(id),
      overrides: { levels: { min: 1, max }, checkpointEntries: 2 },
    })
    brokers.set(id, broker)
    await Promise.race([broker.ready, broker.done])
    return broker
  }
  return { folder, configOf, start, url: (id: number) => brokers.get(id)!.publicUrl }
}

test('upgrade, downgrade, finishUpgrade and a late joiner keep all topics, ids and records', async (t) => {
  const { start, url } = await realCluster(t, 3)
  const names: string[] = []
  const ids = new Map<string, unknown>()
  const succeed = (request: () => Promise<{ status: number }>) =>
    eventually(async () => assert.ok((await request()).status < 300), PATIENT)
  const addTopic = async (id: number) => {
    const name = `topic-${10 + names.length}`
    names.push(name)
    await succeed(() => call(url(id), `/v1/topics/${name}`, json('PUT', {})))
    ids.set(name, (await call(url(id), `/v1/topics/${name}`)).body['id'])
    await succeed(() => produce(url(id), name, name, { 'Idempotency-Key': name }))
  }
  await Promise.all([1, 2, 3].map((id) => start(id, 1)))
  for (const [id, max] of [
    [1, 2],
    [2, 2],
    [3, 2],
    [2, 1],
  ] as const) {
    await start(id, max)
    await addTopic(id)
  }
  const { status, body } = await call(url(1), '/v1/cluster/upgrade', { method: 'POST' })
  assert.deepEqual([status, body['code']], [409, 'upgrade-unfinished'])
  assert.match(String(body['detail']), /broker 2\./)
  // An invented setting of the next level.
  Object.assign(TOPIC_SETTINGS.closed, { level: 2 })
  t.after(() => Object.assign(TOPIC_SETTINGS.closed, { level: undefined }))
  const close = () => call(url(1), `/v1/topics/${names[0]}`, json('PATCH', { config: { closed: true } }))
  assert.equal((await close()).body['code'], 'upgrade-unfinished')

  await start(2, 2)
  assert.match((await runSynod(['cluster', '--url', url(2)])).out, /feature level 1/)
  assert.match((await runSynod(['cluster', 'upgrade', '--finish', '--url', url(2)])).out, /^feature level 2/)
  await succeed(close)
  for (const id of [1, 2, 3, 1, 2, 3]) await addTopic(id)

  const resets = t.mock.method(Metadata.prototype, 'takeResetEvents')
  await start(4, 2)
  assert.ok(resets.mock.callCount() > 0, 'The new broker started from a checkpoint.')
  await assert.rejects(start(3, 1), { name: 'IncompatibleVersionError' })
  await start(3, 2)
  const expected = names.map((name) => [name, ids.get(name), [name]])
  for (const at of [1, 2, 3, 4])
    await eventually(async () => {
      const topics = (await contents(url(at))) as { name: string; id: string; records: { text: string }[] }[]
      assert.deepEqual(
        topics.map(({ name, id, records }) => [name, id, records.map(({ text }) => text)]),
        expected,
      )
    }, PATIENT)
})

test('unsafe recovery works on a trimmed metadata log without an index', async (t) => {
  const { folder, configOf, start, url } = await realCluster(t, 2)
  const brokers = await Promise.all([start(1, 1), start(2, 1)])
  const create = (name: string) =>
    eventually(async () => {
      const { status } = await call(
        url(1),
        `/v1/topics/${name}`,
        json('PUT', { replicationFactor: name === 'next' ? 1 : 2 }),
      )
      assert.ok(status < 300)
    }, PATIENT)
  for (const name of 'abcdefgh') await create(name)
  await Promise.all(brokers.map((broker) => broker.stop()))
  rmSync(join(folder, '1', 'index'), { recursive: true })
  const { partitions } = await recoverUnsafely(configOf(1), { isDryRun: false, lost: undefined, by: 'test' })
  assert.ok(partitions.some(({ topic }) => topic === 'a'))
  await start(1, 1)
  await create('next')
  assert.equal((await produce(url(1), 'a', 'value')).status, 201)
})

test('synod serve exits with one sentence on the folder of a newer version', async (t) => {
  const { folder, start } = await realCluster(t, 1)
  await (await start(1, SUPPORTED_LEVELS.max + 1)).stop()
  const flags = ['--broker-id', '1', '--public-port', '0', '--internal-port', '0']
  const { code, err } = await runSynod(['serve', ...flags, '--data-folder', join(folder, '1')])
  assert.equal(code, 64)
  assert.match(err, /uses feature level \d+, .* upgrade this broker\./)
  assert.doesNotMatch(err, /stack|\.js:\d/)
})

test('synod serve refuses a folder from before the first release, and leaves it usable', async (t) => {
  const folder = tempDir(t)
  execFileSync('tar', ['-xzf', 'test/system/upgrade/unreleased-format.tgz', '-C', folder])
  const flags = ['--broker-id', '1', '--public-port', '0', '--internal-port', '0']
  // A second start would find whatever the first one has changed.
  for (let start = 0; start < 2; start++) {
    const { code, err } = await runSynod(['serve', ...flags, '--data-folder', folder])
    assert.equal(code, 64)
    assert.match(err, /A development version of Synod wrote this data folder/)
  }
})
