// The problems that an operator gets when a real bucket, its rights or its files are wrong. The brokers run in this process.
import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../../../src/cli/dev/ports.ts'
import { runHere } from '../../../cli/run-command.ts'
import { within } from '../../../support/eventually.ts'
import { startLocalBroker, startLocalCluster } from '../../../support/local-broker.ts'
import type { Scope } from '../../../support/runner/scope.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { call, createTopic, json, produce } from '../../../system/api.ts'
import type { CheckOutcome } from '../prepare.ts'
import { withMinio, type Minio } from '../s3/minio.ts'
import { PATIENCE_MS, TOPIC } from './orders.ts'

const TARGET = { 'archive.target': 's3://history/synod' }
const SPEC = { partitions: 1, config: { archive: true, localRetentionMs: 2_000, archiveWithinMs: 1_000 } }
const READING = ['s3:ListBucket', 's3:GetObject']

export async function checkArchiveFaults(): Promise<CheckOutcome> {
  await withMinio('history', async (minio, scope) => {
    await refuseBadTargets(minio, scope)
    await survive(minio, scope)
  })
  return { kind: 'passed', sentence: 'Wrong buckets, rights and files each get a problem, and lose nothing' }
}

/** A broker looks its credentials up at its first request, so `work` must cause one. */
async function withVariables(variables: Record<string, string>, work: () => Promise<void>): Promise<void> {
  const before = { ...process.env }
  Object.assign(process.env, variables)
  await work()
  for (const name of Object.keys(variables))
    if (name in before) process.env[name] = before[name]
    else delete process.env[name]
}

/** Waits until a request gets this problem. `text` must match its code, detail and hint. */
function expectProblem(url: string, path: string, text: RegExp, init?: RequestInit): Promise<void> {
  return within(PATIENCE_MS, async () => {
    const { body } = await call(url, path, init)
    assert.match([body['code'], body['detail'], body['hint']].join(' '), text)
  })
}

async function archiveOf(url: string) {
  const { body } = await call(url, TOPIC)
  return (body['partitions'] as [{ archive: { localFrom: number; problem?: string } }])[0].archive
}

async function refuseBadTargets(minio: Minio, scope: Scope): Promise<void> {
  const refused = (url: string, text: string) =>
    expectProblem(url, TOPIC, new RegExp(`^archive-not-ready .*${text}`), json('PUT', SPEC))
  for (const [target, variables, text] of [
    ['s3://missing', {}, 'NoSuchBucket.*Create the bucket first'],
    ['s3://history', { AWS_SECRET_ACCESS_KEY: 'wrong' }, 'Check AWS_SECRET_ACCESS_KEY'],
    ['s3://history', await minio.variablesFor(READING), 'cannot be written.*s3:PutObject'],
  ] as const)
    await withVariables(variables, async () => {
      const broker = await startLocalBroker(scope, { 'archive.target': target })
      await refused(broker.publicUrl, text)
      await broker.stop()
    })
  const brokers = await startLocalCluster(scope, 3, (id) =>
    id < 3 ? TARGET : { 'archive.target': 's3://history/other' },
  )
  await refused(
    brokers[0]!.publicUrl,
    'Broker 3 .*s3://history/other lacks a file.*the same --archive-target',
  )
  await Promise.all(brokers.map((broker) => broker.stop()))
}

/** One archived topic meets each fault in turn, and has all its records at the end. */
async function survive(minio: Minio, scope: Scope): Promise<void> {
  const root = tempDir(scope)
  const [port] = await freePorts(1, '127.0.0.1', new Set())
  /** Each start empties the broker's cache. */
  const running = async (work: (url: string) => Promise<unknown>, folder = 'original', flags = TARGET) => {
    const broker = await startLocalBroker(scope, {
      ...flags,
      'archive.graceMs': '1s',
      dataFolder: join(root, folder),
      'internal.port': `${port}`,
    })
    await work(broker.publicUrl)
    await broker.stop()
  }
  const first = `${TOPIC}/partitions/0/records?from=earliest`
  const expectTexts = (url: string, ...texts: string[]) =>
    within(PATIENCE_MS, async () => {
      const { body } = await call(url, first)
      assert.deepEqual(
        (body['records'] as { text: string }[]).map(({ text }) => text),
        texts,
      )
    })
  const expectDiagnosis = (url: string, text: RegExp) =>
    within(PATIENCE_MS, async () => assert.match((await archiveOf(url)).problem ?? '', text))
  const synod = async (...args: string[]) => {
    const { code, out, err } = await runHere(args)
    assert.equal(code, 0, out + err)
  }
  /** Returns the path of the only file, once no record is on the disk. */
  const released = (url: string, count: number) =>
    within(PATIENCE_MS, async () => {
      const { items } = (await call(url, `${TOPIC}/files`)).body as {
        items: { address: string; nextOffset: number }[]
      }
      assert.deepEqual(
        items.map(({ nextOffset }) => nextOffset),
        [count],
      )
      assert.equal((await archiveOf(url)).localFrom, count)
      return items[0]!.address.slice('s3://'.length)
    })
  const backups = join(root, 'backups')

  let path = ''
  await running(async (url) => {
    await createTopic(url, 'orders', SPEC)
    await produce(url, 'orders', 'tea')
    path = await released(url, 1)
  })
  const file = await minio.call('GET', path)
  await running(async (url) => {
    await minio.call('DELETE', path)
    await expectProblem(url, first, /^archive-damaged .*is missing.*--verify/)
    await minio.call('PUT', path, Buffer.from(file.map((byte, at) => (at === 30 ? byte ^ 1 : byte))))
    await expectProblem(url, first, /^archive-damaged .*does not match its checksum/)
    await minio.call('PUT', path, file)
    await expectTexts(url, 'tea')
    await synod('backup', 'create', backups, '--url', url)
  })
  await running(
    (url) => expectProblem(url, first, /^archive-unavailable .*is not the archive of this cluster/),
    'original',
    {
      'archive.target': 's3://history/other',
    },
  )

  // Neither a restored cluster nor one on copied folders deletes the files of the original.
  await running(async (url) => {
    await synod('backup', 'restore', backups, '--url', url)
    assert.notEqual(await released(url, 1), path)
    await expectTexts(url, 'tea')
    await synod('topic', 'delete', 'orders', '--yes', '--url', url)
    await within(PATIENCE_MS, async () =>
      assert.equal(String(await minio.call('GET', 'history?list-type=2')).match(/\.parquet</g)?.length, 1),
    )
  }, 'restored')
  cpSync(join(root, 'original'), join(root, 'copy'), { recursive: true })
  await running(async (url) => {
    await expectTexts(url, 'tea')
    await synod('topic', 'trim', 'orders', '--partition', '0', '--before', '1', '--yes', '--url', url)
    await expectDiagnosis(url, /Deletions are paused.*synod archive resume/)
  }, 'copy')
  assert.deepEqual(await minio.call('GET', path), file)

  await withVariables(await minio.variablesFor(READING), () =>
    running(async (url) => {
      await expectTexts(url, 'tea')
      assert.equal((await produce(url, 'orders', 'milk')).status, 201)
      await expectDiagnosis(url, /cannot be written: 403 AccessDenied/)
    }),
  )
  await running(async (url) => {
    await released(url, 2)
    await expectTexts(url, 'tea', 'milk')
  })
}
