import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { AwsClient } from 'aws4fetch'
import { freePorts } from '../../../../src/cli/dev/ports.ts'
import { mapConcurrently } from '../../../../src/base/collections.ts'
import { runSynod } from '../../../cli/run-synod.ts'
import { within } from '../../../support/eventually.ts'
import { upTo } from '../../../support/lists.ts'
import { startLocalBroker } from '../../../support/local-broker.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { createTopic, produce } from '../../../system/api.ts'
import { installedProgram, type CheckOutcome } from '../prepare.ts'
import { startFlakyLink } from './flaky-link.ts'
import type { Scope } from '../../../support/runner/scope.ts'

const CREDENTIALS = { accessKeyId: 'synod-test', secretAccessKey: 'not a secret' }
const REGION = 'eu-central-1'
/** These characters need escapes in URLs, in signatures and in XML. */
const PREFIX = "a&b c+d/it's é"
const TARGET = `s3://backups/${PREFIX}/`

export async function checkWithS3(): Promise<CheckOutcome> {
  const program = installedProgram('minio')
  const hooks: (() => unknown)[] = []
  const scope: Scope = { after: (hook) => hooks.push(hook) }
  try {
    await backUpAndRestore(scope, await startMinio(scope, program))
  } finally {
    for (const hook of hooks.toReversed()) await hook()
  }
  return { kind: 'passed', sentence: 'Backups are created, pruned, verified and restored in MinIO' }
}

/** Returns its port. */
async function startMinio(scope: Scope, program: string): Promise<number> {
  const [port] = await freePorts(1, '127.0.0.1', new Set())
  const folder = tempDir(scope)
  const env = {
    HOME: folder,
    MINIO_ROOT_USER: CREDENTIALS.accessKeyId,
    MINIO_ROOT_PASSWORD: CREDENTIALS.secretAccessKey,
    MINIO_SITE_REGION: REGION,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
  }
  const args = ['server', join(folder, 'data'), '--quiet', '--address', `127.0.0.1:${port}`]
  const child = spawn(program, args, { env, stdio: ['ignore', 'ignore', 'inherit'] })
  const kill = (): void => void child.kill('SIGKILL')
  process.once('exit', kill)
  scope.after(kill)
  return port!
}

async function backUpAndRestore(scope: Scope, port: number): Promise<void> {
  const s3 = new AwsClient({ ...CREDENTIALS, region: REGION, service: 's3' })
  const bucket = `http://127.0.0.1:${port}/backups`
  const put = async (name: string, body: string) => {
    const path = `${PREFIX}/${name}`.split('/').map(encodeURIComponent).join('/')
    assert.equal((await s3.fetch(`${bucket}/${path}`, { method: 'PUT', body })).status, 200)
  }
  await within(60_000, async () => assert.equal((await s3.fetch(bucket, { method: 'PUT' })).status, 200))
  const variables = {
    AWS_ACCESS_KEY_ID: CREDENTIALS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: CREDENTIALS.secretAccessKey,
    AWS_REGION: REGION,
    AWS_ENDPOINT_URL: `http://127.0.0.1:${await startFlakyLink(scope, port)}`,
  }
  const synod = async (code: number, args: readonly string[], more = {}): Promise<string> => {
    const run = await runSynod(args, { ...variables, ...more })
    assert.equal(run.code, code, run.out + run.err)
    return code === 0 ? run.out : run.out + run.err
  }
  const [source, fresh] = [
    (await startLocalBroker(scope)).publicUrl,
    (await startLocalBroker(scope)).publicUrl,
  ]
  const create = ['backup', 'create', TARGET, '--url', source, '--keep', '1', '--json']
  await createTopic(source, 'orders', { partitions: 3 })
  for (const index of upTo(30)) await produce(source, 'orders', `order ${index}`)
  await synod(0, create)

  // The blocks of a backup that was killed long ago fill the first page of the listing.
  await mapConcurrently(upTo(1_001), 8, (index) =>
    put(`blocks/2020-01-01-000000-abcdef/${index}.parquet`, 'x'),
  )
  const second = JSON.parse(await synod(0, create)) as { writtenBytes: number; freedBytes: number }
  assert.deepEqual([second.writtenBytes, second.freedBytes], [0, 1_001])
  await produce(source, 'orders', 'one more')
  const { id } = JSON.parse(await synod(0, create)) as { id: string }
  assert.match(await synod(0, ['backup', 'verify', TARGET, '--all']), /^\S+ is intact.*\n$/)
  assert.match(await synod(0, ['backup', 'restore', TARGET, '--url', fresh]), /Restored 1 topic, 31 records/)
  const exported = (url: string) => synod(0, ['topic', 'export', 'orders', '--url', url])
  assert.equal(await exported(fresh), await exported(source))

  await put(`blocks/${id}/1.parquet`, 'other bytes')
  assert.match(await synod(73, ['backup', 'verify', TARGET]), /1\.parquet does not match its checksum/)
  const list = ['backup', 'list', TARGET]
  assert.match(await synod(73, list, { AWS_SECRET_ACCESS_KEY: 'wrong' }), /Check AWS_SECRET_ACCESS_KEY/)
  assert.match(await synod(73, list, { AWS_ACCESS_KEY_ID: 'wrong' }), /Check AWS_ACCESS_KEY_ID/)
  assert.match(await synod(73, list, { AWS_REGION: 'us-west-2' }), /Set AWS_REGION/)
  assert.match(await synod(73, ['backup', 'list', 's3://missing']), /Create the bucket first/)
}
