import assert from 'node:assert/strict'
import { test } from 'node:test'
import { INDEX_TAG, recordKey } from '../../../../src/replication/storage/keys.ts'
import { memoryDisk } from '../../../support/memory/log-store.ts'
import { startStore } from '../samples.ts'

test('refuses a journal of another version, and leaves its index alone', async () => {
  // Deletions of group 7 at LSN 3, as versions 2 and 3 wrote them.
  for (const [version, hex] of [
    [2, '360683f60000002402020000000700000000000000010000000000000000000000000005'],
    [3, '5436e51b0000002c030200000007000000000000000100000000000000000000000000050000000000000000'],
  ] as const) {
    const disk = memoryDisk()
    await (await startStore(disk)).store.close()
    const oldHead = Buffer.of(INDEX_TAG.HEAD, 0, 0, 0, 7)
    await disk.journal.batch([{ type: 'put', key: recordKey(3), value: Buffer.from(hex, 'hex') }], {
      sync: true,
    })
    await disk.index.batch([{ type: 'put', key: oldHead, value: oldHead }], { sync: true })
    await assert.rejects(startStore(disk), {
      name: 'DataFolderError',
      message: new RegExp(`records of version ${version}, .*: start the version of Synod that wrote`),
    })
    assert.notEqual(await disk.index.get(oldHead), undefined)
  }
})
