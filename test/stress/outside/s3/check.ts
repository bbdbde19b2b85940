import assert from 'node:assert/strict'
import { mapConcurrently } from '../../../../src/base/collections.ts'
import { runSynod } from '../../../cli/run-synod.ts'
import { upTo } from '../../../support/lists.ts'
import { startLocalBroker } from '../../../support/local-broker.ts'
import { createTopic, produce } from '../../../system/api.ts'
import type { CheckOutcome } from '../prepare.ts'
import { startFlakyLink } from './flaky-link.ts'
import { withMinio, type Minio } from './minio.ts'
import type { Scope } from '../../../support/runner/scope.ts'

/** These characters need escapes in URLs, in signatures and in XML. */
const PREFIX = "a&b c+d/it's é"
const TARGET = `s3://backups/${PREFIX}/`

export async function checkWithS3(): Promise<CheckOutcome> {
  await withMinio('backups', backUpAndRestore)
  return { kind: 'passed', sentence: 'Backups are created, pruned, verified and restored in MinIO' }
}

async function backUpAndRestore(minio: Minio, scope: Scope): Promise<void> {
  const put = (name: string, body: string) =>
    minio.call('PUT', `backups/${PREFIX}/${name}`.split('/').map(encodeURIComponent).join('/'), body)
  const variables = {
    ...minio.variables,
    AWS_ENDPOINT_URL: `http://127.0.0.1:${await startFlakyLink(scope, minio.port)}`,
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
