import assert from 'node:assert/strict'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../../../src/cli/dev/ports.ts'
import { call, json } from '../../../system/api.ts'
import type { CheckOutcome } from '../prepare.ts'
import { installedJars, java, writeProperties } from './java.ts'
import { lineOf, numbered, Scene } from './scene.ts'

const CONVERTER = 'org.apache.kafka.connect.storage.StringConverter'

/** Two workers copy a growing file to a topic, in transactions, and the topic to a second file. */
export function checkWithConnect(): Promise<CheckOutcome> {
  return Scene.run(async (scene) => {
    const putConnector = await startConnect(scene, 2)
    const [source, sink] = [join(scene.folder, 'source.txt'), join(scene.folder, 'sink.txt')]
    for (const file of [source, sink]) writeFileSync(file, '')
    const connectors = {
      source: {
        'connector.class': 'FileStreamSource',
        'exactly.once.support': 'required',
        'topic.creation.default.partitions': '1',
        'topic.creation.default.replication.factor': '3',
        file: source,
        topic: 'lines',
      },
      sink: { 'connector.class': 'FileStreamSink', file: sink, topics: 'lines' },
    }
    const copied = (): string[] => readFileSync(sink, 'utf8').split('\n').slice(0, -1)
    for (const [name, settings] of Object.entries(connectors)) await putConnector(name, settings)
    const count = await scene.feedOverKills(
      (records) => appendFileSync(source, records.map((record) => `${lineOf(record)}\n`).join('')),
      () => copied().length,
    )
    await scene.reaches(() => copied().length, count)
    assert.deepEqual(copied(), numbered(0, count).map(lineOf))
    return `two workers copied ${count} lines from a file to a file, each once and in order, while each broker was killed`
  })
}

/** Starts distributed workers, and returns the function that gives them a connector. */
export async function startConnect(scene: Scene, workerCount: number) {
  const urls = (await freePorts(workerCount, '127.0.0.1', new Set())).map(
    (port) => `http://127.0.0.1:${port}`,
  )
  for (const [index, url] of urls.entries()) startWorker(scene, `worker-${index + 1}`, url)
  for (const url of urls)
    await scene.until(async () => assert.equal((await call(url, '/health')).status, 200))
  return (name: string, settings: object): Promise<void> =>
    scene.until(async () => {
      const { status, body } = await call(urls[0]!, `/connectors/${name}/config`, json('PUT', settings))
      assert.ok(status < 300, JSON.stringify(body))
    })
}

function startWorker(scene: Scene, name: string, url: string): void {
  const file = writeProperties(join(scene.folder, `${name}.properties`), {
    'bootstrap.servers': scene.bootstrap,
    'group.id': 'connect',
    listeners: url,
    'key.converter': CONVERTER,
    'value.converter': CONVERTER,
    'config.storage.topic': 'connect-configs',
    'offset.storage.topic': 'connect-offsets',
    'status.storage.topic': 'connect-status',
    'exactly.once.source.support': 'enabled',
    'consumer.isolation.level': 'read_committed',
    // The sink writes its file when it commits, and looks for its topic this often.
    'offset.flush.interval.ms': 500,
    'consumer.metadata.max.age.ms': 2_000,
    'plugin.path': installedJars('plugins'),
    'plugin.discovery': 'service_load',
  })
  scene.serve({ ...java('org.apache.kafka.connect.cli.ConnectDistributed', [file]), name })
}
