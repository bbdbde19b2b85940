import assert from 'node:assert/strict'
import { renameSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Schemas } from 'synod-client/api'
import type { Finding } from '../../../src/cli/doctor/finding.ts'
import { within } from '../../support/eventually.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { runHere } from '../run-command.ts'

const WAIT_MS = 20_000

test('topic show, the topic list, doctor and the metrics follow the archive into an outage', async (t) => {
  const target = join(tempDir(t), 'archive')
  const { publicUrl: url } = await startLocalBroker(t, { 'archive.target': target })
  const synod = async (...words: string[]) => (await runHere([...words, '--url', url])).out
  const produce = () => fetch(`${url}/v1/topics/orders/records`, { method: 'POST', body: 'hello' })
  const findings = async () =>
    (JSON.parse(await synod('doctor', '--json')) as Finding[]).filter(({ about }) => about === 'archive')
  const metric = async (name: string) => {
    const lines = (await (await fetch(`${url}/metrics`)).text()).split('\n')
    return Number(lines.find((line) => line.startsWith(`synod_archive_${name} `))?.split(' ')[1])
  }
  await synod('topic', 'create', 'plain')
  assert.deepEqual(await findings(), [])
  assert.doesNotMatch(await synod('topic', 'show', 'plain'), /archived|backlog/)

  await synod('topic', 'create', 'orders', '--set', 'archive=true', '--set', 'archiveWithinMs=1s')
  await produce()
  await within(WAIT_MS, async () =>
    assert.match(await synod('topic', 'show', 'orders'), /on disk +archived +files +backlog\n.*B +1 +none\n/),
  )
  const bytes = await metric('bytes')
  const { items, totals } = (await (
    await fetch(`${url}/v1/topics?stats=true`)
  ).json()) as Schemas['TopicList']
  assert.deepEqual(
    [...items.map(({ stats }) => stats!.archivedBytes), totals!.archivedBytes],
    [bytes, undefined, bytes],
  )
  assert.match((await findings())[0]!.sentence, /is reachable\. The topics list 1 file/)

  renameSync(target, `${target}-unmounted`)
  await produce()
  await within(WAIT_MS, async () => {
    const shown = await synod('topic', 'show', 'orders')
    assert.match(shown, /B, \d+ s old\nThe archive of partition 0 has a problem\. \S+ is not the archive/)
    assert.equal(shown.match(/is not the archive/g)!.length, 1)
    assert.ok((await metric('overdue_seconds')) > 0)
  })
  assert.ok(
    (await metric('backlog_seconds')) > 1 && (await metric('requests_total{outcome="succeeded"}')) > 0,
  )
  assert.deepEqual(
    (await findings()).map(({ level }) => level),
    ['problem'],
  )
})
